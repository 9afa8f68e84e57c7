// The demands and blocks that this node's rules place on its outputs.
import { isDeepStrictEqual } from "node:util";
import type { Demand, RuleBlock, RuleBlocks } from "@pi-controller/device-model";
import type { Unsubscribe } from "@pi-controller/runtime";

type Listener = (rule: string, demand: Demand | undefined) => void;

/**
 * The demands of this node's rules on its outputs. Keyed by name, because a rule outlives an output that is deleted and
 * added again.
 */
export class Demands {
  readonly #byOutput = new Map<string, Map<string, Demand>>();
  readonly #listeners = new Map<string, Listener>();
  #isFrozen = false;

  /** See `RuleHandOver.freeze`. */
  freeze(): void {
    this.#isFrozen = true;
  }

  /** @param demand undefined withdraws the rule's demand */
  set(output: string, rule: string, demand: Demand | undefined): void {
    const byRule = this.#byOutput.get(output) ?? new Map<string, Demand>();
    if (this.#isFrozen || isDeepStrictEqual(byRule.get(rule), demand)) return;
    if (demand === undefined) byRule.delete(rule);
    else byRule.set(rule, demand);
    if (byRule.size === 0) this.#byOutput.delete(output);
    else this.#byOutput.set(output, byRule);
    this.#listeners.get(output)?.(rule, demand);
  }

  /** Calls back with the current demands on an output, and then with each change. Takes one listener for each output. */
  follow(output: string, listener: Listener): Unsubscribe {
    this.#listeners.set(output, listener);
    const demands = [...(this.#byOutput.get(output) ?? [])];
    // The thermostat goes first, as when rules start, because it ends all earlier commands.
    for (const [rule, demand] of demands) if (demand.type === "thermostat") listener(rule, demand);
    for (const [rule, demand] of demands) if (demand.type !== "thermostat") listener(rule, demand);
    return () => void this.#listeners.delete(output);
  }
}

interface Follower {
  update(): void;
  saved(): Promise<void>;
}

/** The blocks of this node's rules. It exists before the devices are loaded, because the rules may start first. */
export class BlockTable implements RuleBlocks {
  /** A rule that blocks nothing is listed with undefined, which tells it from one that was lost. */
  readonly byRule = new Map<string, RuleBlock | undefined>();
  follower: Follower | undefined;

  set(rule: string, block: RuleBlock | undefined): void {
    const isSame = isDeepStrictEqual(this.byRule.get(rule), block);
    this.byRule.set(rule, block);
    if (!isSame) this.follower?.update();
  }

  async saved(): Promise<void> {
    await this.follower?.saved();
  }
}
