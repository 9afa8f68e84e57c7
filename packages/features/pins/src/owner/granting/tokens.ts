import type { FencingToken, ReservationRecord } from "@pi-controller/hardware/schemas";
import { errorCode } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { parseToken, tokenOf } from "../../ledger/token.ts";
import type { PinOwnerComponents } from "../components.ts";

/** A forward step of this size means that the clock has been set, as after a boot with the time of a card image. */
const CLOCK_STEP_MS = 10_000;
/** In the year 2223. A later time is wrong, and would overflow the counters that are derived from the boot epoch. */
const LATEST_MS = 8e12;

type Components = Pick<PinOwnerComponents, "clock" | "saveBootEpoch" | "trustedNow">;

/** A run of consecutive tokens. */
interface Range {
  readonly epoch: number;
  readonly from: number;
  to: number;
}

/**
 * Issues fencing tokens that increase strictly, across restarts too. Their epoch is at least the Unix time in seconds, because
 * an old copy of the card has an old count of starts. The time is read at the first grant, since it is often wrong at the start.
 */
export class Tokens {
  readonly #components: Components;
  /** The lowest epoch that no earlier run is known to have used. */
  #unusedEpoch: number;
  #epoch: number;
  #seq = 0;
  /** The wall clock minus the monotonic clock when the epoch was chosen. */
  #clockOffsetMs = Number.NEGATIVE_INFINITY;
  readonly #issued: Range[] = [];

  constructor(components: Components, options: { readonly bootEpoch: number }) {
    this.#components = components;
    this.#unusedEpoch = options.bootEpoch;
    this.#epoch = options.bootEpoch;
  }

  /**
   * Keeps later tokens above that of a record from an earlier run.
   *
   * @param record must be authenticated
   */
  observe({ token }: ReservationRecord): void {
    if (token === null || this.hasIssued(token)) return;
    this.#unusedEpoch = Math.max(this.#unusedEpoch, parseToken(token).bootEpoch + 1);
  }

  /** Whether the token was issued in this run. */
  hasIssued(token: FencingToken): boolean {
    const { bootEpoch, seq } = parseToken(token);
    return this.#issued.some((range) => range.epoch === bootEpoch && range.from <= seq && seq <= range.to);
  }

  /**
   * Chooses the epoch, and stores it so that the next run continues above it. Call it from the change queue before `next`.
   * Usually only the first call of a run writes to the disk.
   *
   * @throws MeshError RESOURCE_EXHAUSTED if the disk is full; UNAVAILABLE if the epoch cannot be stored for another reason
   */
  async prepare(): Promise<void> {
    const { clock, saveBootEpoch, trustedNow } = this.#components;
    const nowMs = Math.floor(Math.min(trustedNow(), LATEST_MS));
    const clockOffsetMs = nowMs - clock.monotonic();
    if (this.#epoch >= this.#unusedEpoch && clockOffsetMs < this.#clockOffsetMs + CLOCK_STEP_MS) return;
    const seconds = Math.floor(nowMs / 1_000);
    const epoch = Math.max(this.#epoch, this.#unusedEpoch, seconds);
    if (epoch > this.#epoch) {
      await saveBootEpoch(epoch).catch((cause: unknown) => {
        if (errorCode(cause) === "ENOSPC")
          throw new MeshError("RESOURCE_EXHAUSTED", "Could not grant the pin: the disk is full", {
            cause,
            reason: "DISK_FULL",
          });
        throw new MeshError("UNAVAILABLE", "Could not save this node's token epoch", { cause });
      });
      this.#epoch = epoch;
      this.#seq = 0;
    }
    // A count that is ahead of the time is the same in every copy of the card, so the second part has to tell them apart.
    if (epoch > seconds) this.#seq = Math.max(this.#seq, nowMs);
    this.#clockOffsetMs = clockOffsetMs;
  }

  next(): FencingToken {
    const seq = ++this.#seq;
    const last = this.#issued.at(-1);
    if (last?.epoch === this.#epoch && last.to === seq - 1) last.to = seq;
    else this.#issued.push({ epoch: this.#epoch, from: seq, to: seq });
    return tokenOf(this.#epoch, seq);
  }
}
