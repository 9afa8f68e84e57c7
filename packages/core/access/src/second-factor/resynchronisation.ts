import { setImmediate } from "node:timers/promises";
import { RecentMap } from "@pi-controller/runtime";
import { matchingStep, STEP_MS, stepAt, totpCode } from "@pi-controller/trust/totp";

/** A week. A search computes one HMAC for each step. */
const MAX_STEPS_AHEAD = (7 * 86_400_000) / STEP_MS;
/** The second code may be up to two minutes newer than the first. */
const GAPS = [1, 2, 3, 4];
const STEPS_PER_TURN = 500;
const MAX_FACTORS = 64;

/**
 * Accepts the codes of a phone whose clock is ahead of this node's, once it has given two in a row (RFC 4226 section 7.4). A guessed
 * pair is right less than once in ten million tries, so it is harder to guess than one current code.
 */
export class Resynchronisation {
  /** The latest refused code, by factor. */
  readonly #refused = new RecentMap<string, string>(MAX_FACTORS);
  readonly #aheadMs = new RecentMap<string, number>(MAX_FACTORS);

  /** @returns the time step of a code that does not match `nowMs`; undefined if it has to be refused */
  async stepOf(
    { id, secret }: { readonly id: string; readonly secret: string },
    code: string,
    nowMs: number,
  ): Promise<number | undefined> {
    const aheadMs = this.#aheadMs.get(id);
    const expected = aheadMs === undefined ? undefined : matchingStep(secret, code, [nowMs + aheadMs]);
    if (expected !== undefined) return expected;
    const first = this.#refused.get(id);
    const step = first === undefined ? undefined : await findPair(secret, [first, code], stepAt(nowMs));
    if (step === undefined) this.#refused.set(id, code);
    else this.#aheadMs.set(id, (step - stepAt(nowMs)) * STEP_MS);
    return step;
  }
}

/** @returns the step of the second code */
async function findPair(
  secret: string,
  [first, second]: readonly [string, string],
  fromStep: number,
): Promise<number | undefined> {
  for (let step = fromStep; step <= fromStep + MAX_STEPS_AHEAD; step++) {
    if (totpCode(secret, step) === second && GAPS.some((gap) => totpCode(secret, step - gap) === first))
      return step;
    if (step % STEPS_PER_TURN === 0) await setImmediate();
  }
  return undefined;
}
