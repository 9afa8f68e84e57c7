import type { ReservationRecord } from "@pi-controller/hardware/schemas";
import type { NodeId } from "@pi-controller/schema";
import { claimedDevice } from "../driver/names.ts";
import type { ClusterNode } from "../ports.ts";

export interface KnownPins {
  /** Finds a node by its Kubernetes name. */
  node(kubeName: string | undefined): (ClusterNode & { readonly isAlive: boolean }) | undefined;
  /** Finds a reservation by id, as its node last recorded it. */
  reservation(id: string | undefined): ReservationRecord | undefined;
  /** The reservations for a pod's claim. */
  claimed(claimUid: string): readonly ReservationRecord[];
}

export interface KnownPinsSource {
  readonly nodes: readonly ClusterNode[];
  readonly recordsOf: (node: NodeId) => readonly ReservationRecord[];
  readonly isAlive: (node: NodeId) => boolean;
}

export function knownPins({ isAlive, nodes, recordsOf }: KnownPinsSource): KnownPins {
  const records = nodes.flatMap(({ node }) => recordsOf(node));
  const byId = new Map(records.map((record) => [record.id, record]));
  const byClaim = Map.groupBy(records, ({ name }) => claimedDevice(name)?.claimUid);
  const byName = new Map(nodes.map((node) => [node.kubeName, node]));
  return {
    node(kubeName = "") {
      const found = byName.get(kubeName);
      return found && { ...found, isAlive: isAlive(found.node) };
    },
    reservation: (id = "") => byId.get(id),
    claimed: (uid) => byClaim.get(uid) ?? [],
  };
}
