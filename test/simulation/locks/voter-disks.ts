import type { StorageChanges } from "@pi-controller/locks";
import { HEADER_KEY, type StoredHeader } from "@pi-controller/locks/testing";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import type { CardCopy } from "./old-cards.ts";

/** So that one lost message does not hide an old disk. */
const WITNESSES = 2;

/** Follows what the voters have on their disks, and reports a vote of one that should have noticed its old disk. */
export class VoterDisks {
  readonly #world: World;
  readonly #headers = new Map<string, StoredHeader | undefined>();
  /** The stores that have gone back in time. */
  readonly #restored = new Set<string>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Call it for each write that has reached a machine's disk. */
  noteWrite(machine: SimulatedMachine, changes: StorageChanges): void {
    const header = JSON.parse(changes.get(HEADER_KEY) ?? "") as StoredHeader;
    // A promise is stored only later, but the first one after a start raises the ceiling at once.
    const hasVoted =
      header.tokenCeiling > (this.#headers.get(machine.id)?.tokenCeiling ?? 0) ||
      [...changes].some(([key, value]) => key !== HEADER_KEY && value !== undefined);
    this.#headers.set(machine.id, header);
    if (hasVoted && this.#restored.has(header.store))
      this.#world.violation("lock-old-voters", `${machine.name} votes on an old copy of its disk`);
  }

  copy({ id }: SimulatedMachine): CardCopy {
    const copied = this.#headers.get(id);
    const isBehind = () => this.#headers.get(id)?.writes !== copied?.writes;
    const knowsBetter = ({ id: other, isRunning }: SimulatedMachine) => {
      const seen = this.#headers.get(other)?.seen?.[id];
      return isRunning && copied !== undefined && seen?.store === copied.store && seen.writes > copied.writes;
    };
    return {
      isTolerable: () => this.#toleratesLoss(),
      isWitnessed: () =>
        !isBehind() ||
        (this.#newestSet()?.voters ?? []).filter(({ node }) => {
          const voter = this.#world.machine(node);
          return voter !== undefined && knowsBetter(voter);
        }).length >= WITNESSES,
      restore: (isNewCard) => {
        if (copied !== undefined && (isNewCard || isBehind())) this.#restored.add(copied.store);
        this.#headers.set(id, copied);
      },
    };
  }

  #newestSet(): StoredHeader["set"] {
    const sets = [...this.#headers.values()].flatMap((header) => header?.next ?? header?.set ?? []);
    return sets.toSorted((one, other) => other.epoch - one.epoch)[0];
  }

  /** Whether there are at least three voters, all seated, and no change of them is under way. */
  #toleratesLoss(): boolean {
    const { epoch, voters = [] } = this.#newestSet() ?? {};
    const isSeated = ({ node, store }: (typeof voters)[number]) => {
      const header = this.#headers.get(node);
      const isSettled = header?.set?.epoch === epoch && header?.accepted === undefined;
      return isSettled && header?.store === store && !this.#restored.has(store);
    };
    return voters.length >= 3 && voters.every(isSeated);
  }
}
