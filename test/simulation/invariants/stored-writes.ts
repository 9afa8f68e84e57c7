import type { Documents } from "@pi-controller/document";
import { backgroundService } from "@pi-controller/runtime";
import { storedDocuments } from "../../support/stored-documents.ts";
import { notesCollection } from "../workload/notes.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import type { Invariant } from "./invariant.ts";

/**
 * Holds even if disks lose data: a write that has reached any healthy disk survives, documents with equal digests have
 * equal checksums, and only a node whose disk has lost something is told of a newer copy.
 */
export class StoredWritesSurvive implements Invariant {
  readonly name = "stored writes";
  /** The notes on each machine's disk. A note is visible only once it is stored. */
  readonly #stored = new Map<SimulatedMachine, ReadonlySet<string>>();

  begin(world: World): void {
    for (const machine of world.machines) {
      machine.moreFeatures = ({ documents }) => [
        { storageServices: [this.#watcher(world, machine, documents)] },
      ];
    }
  }

  *settled(world: World): Iterable<string> {
    const machines = world.machines.filter(({ gone, peer }) => peer !== undefined && gone === undefined);
    const all = new Set(machines.flatMap((machine) => [...(this.#stored.get(machine) ?? [])]));
    for (const machine of machines) {
      const lacking = [...all].find((id) => this.#stored.get(machine)?.has(id) !== true);
      if (lacking !== undefined) yield `${machine.name} lacks the note ${lacking}, which another disk has`;
    }
    const first = new Map<string, { readonly name: string; readonly checksum: string }>();
    for (const { name, disk } of machines) {
      for (const [log, document] of storedDocuments(disk.logs)) {
        const version = `${log} ${document.digest()}`;
        const checksum = document.checksum();
        const other = first.get(version) ?? { name, checksum };
        first.set(version, other);
        if (other.checksum === checksum) continue;
        world.violation(
          this.name,
          `${name} and ${other.name} have equal digests of ${log}, but different checksums`,
        );
      }
    }
  }

  /** Starts when the documents hold only what the disk had. */
  #watcher(world: World, machine: SimulatedMachine, documents: Documents) {
    const fail = (text: string) => world.violation(this.name, `${machine.name} ${text}`);
    return backgroundService(this.name, (subscriptions) => {
      const notes = documents.mesh.collection(notesCollection);
      const stored = new Set(notes.all().map(({ id }) => id));
      const lost = [...(this.#stored.get(machine) ?? [])].find((id) => !stored.has(id));
      if (lost !== undefined && !world.forgetful.has(machine)) fail(`has lost the note ${lost} in a restart`);
      this.#stored.set(machine, stored);
      subscriptions.add(
        notes.observe((changes) => {
          for (const { id, value } of changes) {
            if (value?.id === id) stored.add(id);
            else fail(`has lost the note ${id}, which nobody has changed`);
          }
        }),
        documents.observeNewerCopy(async () => {
          if (!world.forgetful.has(machine)) fail("was told of a newer copy, but its disk has lost nothing");
        }),
      );
    });
  }
}
