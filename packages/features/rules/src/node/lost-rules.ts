import { outputsOf, type RuleSpec } from "../contract/index.ts";
import type { RulesComponents } from "../ports.ts";
import { rulesCollection } from "../published.ts";
import { shareOf } from "../shares.ts";

type Components = Pick<RulesComponents, "devices" | "documents" | "nodes">;

/**
 * The rules that this node has published, but could not load from its file. They count as suspended, so that a valve which
 * one has opened does not stay open. A forged copy can do no more than end the commands of a rule that does not run.
 */
export class LostRules {
  readonly #components: Components;
  readonly #found = new Set<string>();
  /** The outputs of the suspended rules, by rule. */
  readonly #suspended = new Map<string, readonly string[]>();

  constructor(components: Components) {
    this.#components = components;
  }

  all(): RuleSpec[] {
    const { documents, nodes } = this.#components;
    const published = documents.own.collection(rulesCollection).all();
    return published
      .filter(({ spec }) => spec.enabled && !this.#found.has(spec.name))
      .map(({ spec }) => shareOf(spec, nodes.self));
  }

  /** Call it after the hand-over has settled, and before outputs start. */
  suspend(): void {
    for (const spec of this.all()) {
      const outputs = outputsOf({ ...spec, block: undefined });
      this.#suspended.set(spec.name, outputs);
      for (const output of outputs) this.#components.devices.demand(output, spec.name, { type: "suspended" });
    }
  }

  /** Call it when a rule has been loaded or saved, before it starts. */
  markFound(name: string): void {
    this.#found.add(name);
    for (const output of this.#suspended.get(name) ?? [])
      this.#components.devices.demand(output, name, undefined);
    this.#suspended.delete(name);
  }
}
