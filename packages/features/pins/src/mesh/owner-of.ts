import type { ReservationId } from "@pi-controller/hardware/schemas";
import type { MeshNodes } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { reservationsCollection } from "../collections.ts";
import { ownersAmong } from "../reservation-id.ts";
import type { GpioUseCaseComponents } from "./ports.ts";

interface Components extends Pick<GpioUseCaseComponents, "network"> {
  readonly nodes: Pick<MeshNodes, "all" | "nameOf">;
  readonly documents: Pick<GpioUseCaseComponents["documents"], "node">;
}

/**
 * Finds the node that a reservation is of. Two nodes whose ids hash to one prefix are told apart by their documents.
 *
 * @throws MeshError NOT_FOUND; UNAVAILABLE when two nodes claim it: by chance that is not, so one of them lies,
 *   and what is meant for the other's pin is told to neither
 */
export function ownerOf({ documents, network, nodes }: Components, id: ReservationId): NodeId {
  const candidates = ownersAmong(id, nodes.all());
  const claiming =
    candidates.length > 1
      ? candidates.filter((node) => documents.node(node).collection(reservationsCollection).get(id))
      : candidates;
  // Of its own ones each node knows.
  if (claiming.includes(network.self)) return network.self;
  if (claiming.length > 1) {
    const names = claiming.map((node) => nodes.nameOf(node)).join(" and ");
    throw new MeshError("UNAVAILABLE", `${names} both claim this reservation: revoke the one that is wrong`);
  }
  const found = claiming[0] ?? candidates[0];
  if (found === undefined) throw new MeshError("NOT_FOUND", "Reservation not found on any node");
  return found;
}
