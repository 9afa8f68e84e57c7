import { nodesCollection } from "@pi-controller/roster";
import { runningMembers } from "../workload/people.ts";
import type { World } from "../world/world.ts";
import type { Invariant } from "./invariant.ts";

/** A node that was never a member appears in no member's membership state or documents. */
export class UnenrolledAreOut implements Invariant {
  readonly name = "unenrolled";

  *settled(world: World): Iterable<string> {
    for (const { machine, peer } of runningMembers(world)) {
      const { documents, membership } = peer.core;
      const known = [
        ...membership.members().keys(),
        ...documents.mesh
          .collection(nodesCollection)
          .all()
          .filter(({ kind }) => kind === "peer")
          .map(({ id }) => id),
      ];
      for (const id of known) {
        const node = world.machine(id);
        const was = node !== undefined && (node.isMember || node.gone !== undefined);
        const isEntered = world.entries.has(id);
        if (!was && !isEntered) yield `${machine.name} knows of ${id}, who never was a member`;
      }
    }
  }
}
