// The demands and blocks that this node's rules place on its outputs.
import { isDeepStrictEqual } from "node:util";
import type { Demand, RuleBlock, RuleBlocks } from "@pi-controller/device-model";
import type { Unsubscribe } from "@pi-controller/runtime";

type Listener = (rule: string, demand: Demand | undefined) => void;

interface Subscription {
  output: string;
  readonly listener: Listener;
}

/**
 * The demands of this node's rules on its outputs. Keyed by name, because a rule outlives an output that is deleted and
 * added again.
 */
export class Demands {
  readonly #byOutput = new Map<string, Map<string, Demand>>();
  readonly #listeners = new Map<string, Subscription>();
  /** The present names of renamed outputs, by their former ones. */
  readonly #renamed = new Map<string, string>();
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
    this.#listeners.get(this.presentNameOf(output))?.listener(rule, demand);
  }

  /** Calls back with the current demands on an output, and then with each change. Takes one listener for each output. */
  follow(output: string, listener: Listener): Unsubscribe {
    const subscription = { output, listener };
    this.#subscribe(subscription);
    return () => {
      this.#listeners.delete(subscription.output);
      for (const former of this.#aliasesOf(subscription.output)) this.#renamed.delete(former);
    };
  }

  /** The rules that still have an output's former name keep controlling it, until another device takes that name. */
  rename(output: string, newName: string): void {
    const subscription = this.#listeners.get(output);
    if (subscription === undefined) return;
    for (const former of this.#aliasesOf(output)) this.#endAlias(former);
    this.#listeners.delete(output);
    subscription.output = newName;
    this.#subscribe(subscription);
    this.#renamed.set(output, newName);
  }

  /** The output that a rule means by this name. */
  presentNameOf(name: string): string {
    return this.#renamed.get(name) ?? name;
  }

  #endAlias(former: string): void {
    const listener = this.#listeners.get(this.presentNameOf(former))?.listener;
    if (!this.#renamed.delete(former)) return;
    for (const rule of this.#byOutput.get(former)?.keys() ?? []) listener?.(rule, undefined);
  }

  #aliasesOf(output: string): string[] {
    return [...this.#renamed].filter(([, present]) => present === output).map(([former]) => former);
  }

  #subscribe(subscription: Subscription): void {
    const { listener, output } = subscription;
    this.#endAlias(output);
    this.#listeners.set(output, subscription);
    const demands = [...(this.#byOutput.get(output) ?? [])];
    // The thermostat goes first, as when rules start, because it ends all earlier commands.
    for (const [rule, demand] of demands) if (demand.type === "thermostat") listener(rule, demand);
    for (const [rule, demand] of demands) if (demand.type !== "thermostat") listener(rule, demand);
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
