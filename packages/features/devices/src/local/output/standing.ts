import { isOn } from "../signals.ts";
import type { Standing } from "./decision.ts";
import type { IntentSnapshot } from "./snapshot.ts";

/** The demands of the standing rules on one output. It does no I/O. */
export class StandingDemands {
  readonly #byRule = new Map<string, Standing>();
  /** The rules whose demands have run into the maximum on-time. */
  readonly #expired = new Set<string>();

  /** The demand that counts now: off wins, and otherwise the highest value. */
  get current(): Standing | undefined {
    let winner: Standing | undefined;
    for (const demand of this.#byRule.values()) {
      if (!isOn(demand)) return demand;
      if (!this.#expired.has(demand.rule) && demand.value > (winner?.value ?? 0)) winner = demand;
    }
    return winner;
  }

  /** @returns whether the demand begins, rather than only changes its level */
  set(demand: Standing): boolean {
    const before = this.#byRule.get(demand.rule);
    const begins = before === undefined || isOn(before) !== isOn(demand);
    this.#byRule.set(demand.rule, demand);
    if (begins) this.#expired.delete(demand.rule);
    return begins;
  }

  /** @returns whether the rule had a demand */
  delete(rule: string): boolean {
    this.#expired.delete(rule);
    return this.#byRule.delete(rule);
  }

  snapshot(): IntentSnapshot["standing"] {
    return Array.from(this.#byRule.values(), (each) => ({
      ...each,
      isExpired: this.#expired.has(each.rule),
    }));
  }

  adopt(memo: IntentSnapshot["standing"]): void {
    for (const { isExpired, rule, value } of memo) {
      this.#byRule.set(rule, { rule, value });
      if (isExpired) this.#expired.add(rule);
    }
  }

  /** Ignores each demand to be on until it begins again. @returns whether there was one */
  expire(rules?: readonly string[]): boolean {
    const before = this.#expired.size;
    for (const demand of this.#byRule.values())
      if (isOn(demand) && rules?.includes(demand.rule) !== false) this.#expired.add(demand.rule);
    return this.#expired.size > before;
  }
}
