import type { OperationStarts, StartedOperation } from "../workload/operations.ts";
import type { World } from "../world/world.ts";
import type { Invariant } from "./invariant.ts";

/** Every operation ends, all peers agree on its outcome, and the machines match that outcome. */
export class OperationsEnd implements Invariant {
  readonly name = "operations";
  readonly #workload: OperationStarts;

  constructor(components: { readonly workload: OperationStarts }) {
    this.#workload = components.workload;
  }

  *settled(world: World): Iterable<string> {
    for (const operation of this.#workload.started) yield* this.#open(world, operation);
  }

  *#open(world: World, { by, id, things }: StartedOperation): Iterable<string> {
    // The peer that accepted it may have lost it before it was replicated.
    if (by.gone !== undefined || world.forgetful.size > 0) return;
    const states = new Set<string>();
    for (const { gone, name, peer } of world.machines) {
      if (peer === undefined || gone !== undefined) continue;
      const found = peer.core.operations.list({ limit: 1_000 }).items.find((each) => each.id === id);
      states.add(found?.state ?? `unknown to ${name}`);
    }
    const [state = "nobody's", ...others] = states;
    if (others.length > 0) return yield `${id} differs: ${[...states].join(", ")}`;
    if (!["done", "failed", "cancelled"].includes(state)) return yield `${id} is still ${state}`;
    const expected = state === "done" ? "whole" : undefined;
    for (const [thing, machine] of things) {
      const found = machine.things.get(thing);
      if (machine.gone !== undefined || found === expected) continue;
      yield `${thing} on ${machine.name} is ${found ?? "not there"}, and its operation ${state}`;
    }
  }
}
