import type { FencingToken, ReservationRecord } from "@pi-controller/hardware/schemas";
import { parseToken, tokenOf } from "../../ledger/token.ts";

/** A run of consecutive tokens. */
interface Range {
  readonly bootEpoch: number;
  readonly from: number;
  to: number;
}

/** Issues fencing tokens that increase strictly, across restarts too. */
export class Tokens {
  readonly #lifeEpoch: number;
  #bootEpoch: number;
  #seq = 0;
  readonly #issued: Range[] = [];

  constructor(options: { readonly bootEpoch: number }) {
    this.#lifeEpoch = options.bootEpoch;
    this.#bootEpoch = options.bootEpoch;
  }

  /**
   * A record from a later boot epoch means that the epoch was rolled back, so numbering continues from that record.
   *
   * @param record must be authenticated
   */
  observe({ token }: ReservationRecord): void {
    if (token === null) return;
    const { bootEpoch, seq } = parseToken(token);
    if (bootEpoch < this.#bootEpoch) return;
    this.#seq = bootEpoch > this.#bootEpoch ? seq : Math.max(seq, this.#seq);
    this.#bootEpoch = bootEpoch;
  }

  /** Whether the token was issued in this run. */
  hasIssued(token: FencingToken): boolean {
    const { bootEpoch, seq } = parseToken(token);
    return this.#issued.some(
      (range) => range.bootEpoch === bootEpoch && range.from <= seq && seq <= range.to,
    );
  }

  /** Whether the token has a later boot epoch than this run, which means that the epoch was rolled back. */
  isOfLaterLife(token: FencingToken): boolean {
    return parseToken(token).bootEpoch > this.#lifeEpoch && !this.hasIssued(token);
  }

  next(): FencingToken {
    const seq = ++this.#seq;
    const last = this.#issued.at(-1);
    if (last?.bootEpoch === this.#bootEpoch && last.to === seq - 1) last.to = seq;
    else this.#issued.push({ bootEpoch: this.#bootEpoch, from: seq, to: seq });
    return tokenOf(this.#bootEpoch, seq);
  }
}
