import { isDeepStrictEqual } from "node:util";
import type { RunningTotal } from "@pi-controller/device-model/live-formula";
import type { DevicesContext } from "../../ports.ts";
import type { DriverComponents } from "../driver.ts";
import { localTimeOf } from "../metering.ts";

interface Components
  extends Pick<DriverComponents, "now" | "record" | "saved">,
    Pick<DevicesContext, "timeZone" | "trust"> {}

/** Keeps the running totals of a sensor's formula in its saved state. Like a counter's, they reach the card within minutes. */
export class FormulaTotals {
  readonly #components: Components;
  #totals: readonly RunningTotal[] = [];

  constructor(components: Components) {
    this.#components = components;
  }

  /**
   * Takes the totals of a formula that has just been compiled. Each continues the sum with the same inputs, or else one that
   * is left over, so that renaming an input loses nothing.
   */
  resume(totals: readonly RunningTotal[]): void {
    const { now, record, saved, timeZone, trust } = this.#components;
    const left = [...(saved.get(record.id).totals?.sums ?? [])];
    const take = (total: RunningTotal, needsSameInputs: boolean) => {
      const { inputs, name } = total.save();
      const index = left.findIndex(
        (each) => each.name === name && (!needsSameInputs || each.inputs === inputs),
      );
      return index < 0 ? undefined : left.splice(index, 1)[0];
    };
    const matches = totals.map((total) => take(total, true));
    const dayOf = () => (trust.clock.isKnown() ? localTimeOf(now(), timeZone()).day : undefined);
    for (const [index, total] of totals.entries()) total.resume(matches[index] ?? take(total, false), dayOf);
    this.#totals = totals;
  }

  /**
   * Saves the sums. It has to be called even without a result, since one total may count while the input of another is lost.
   *
   * @returns the sensor's value, which includes what it had counted on a former node or card
   */
  save(result: number | undefined): number | undefined {
    if (this.#totals.length === 0) return result;
    const { record, saved } = this.#components;
    const state = saved.get(record.id);
    const sums = this.#totals.map((total) => total.save());
    const before = state.totals ?? {};
    const isSameFunction = before.sums?.[0]?.name === sums[0]?.name;
    const { carried, offset = 0 } = isSameFunction ? before : { carried: before.carried };
    const totals =
      result === undefined || carried === undefined
        ? { sums, carried, offset }
        : { sums, offset: carried - result };
    if (!isDeepStrictEqual(totals, state.totals)) saved.set(record.id, { ...state, totals });
    return result === undefined ? undefined : result + totals.offset;
  }
}
