import { type Holding, lostNoteOf, overlapOf, tokenFallOf } from "../locks/lock-history.ts";
import type { LockClients } from "../workload/lock-clients.ts";
import type { World } from "../world/world.ts";
import type { Invariant } from "./invariant.ts";

/** A rule that every ordered pair of grants of one lock must satisfy. */
class GrantsAgree implements Invariant {
  readonly name: string;
  readonly #clients: LockClients;
  readonly #conflictOf: (one: Holding, other: Holding) => string | undefined;
  /** Each grant is reported once. */
  readonly #reported = new Set<Holding>();

  constructor(
    name: string,
    clients: LockClients,
    conflictOf: (one: Holding, other: Holding) => string | undefined,
  ) {
    this.name = name;
    this.#clients = clients;
    this.#conflictOf = conflictOf;
  }

  check(world: World): void {
    for (const [lock, holdings] of this.#clients.holdings) {
      for (const one of holdings) {
        for (const other of holdings) {
          if (one === other || this.#reported.has(one) || this.#reported.has(other)) continue;
          const conflict = this.#conflictOf(one, other);
          if (conflict === undefined) continue;
          this.#reported.add(other);
          world.violation(this.name, `${lock}: ${conflict}`);
        }
      }
    }
  }
}

/** Never two holders, tokens only rise, no acknowledged note is lost, and every lock is granted again after the faults. */
export function lockInvariants(clients: LockClients): readonly Invariant[] {
  return [
    new GrantsAgree("lock-holders", clients, overlapOf),
    new GrantsAgree("lock-tokens", clients, tokenFallOf),
    new GrantsAgree("lock-notes", clients, lostNoteOf),
    {
      name: "lock-progress",
      settled: () =>
        [...clients.awaited].map((lock) => `${lock} has not been granted since the faults ended`),
    },
  ];
}
