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
 * Finds a reservation's owner. If two node ids hash to the same prefix, their documents decide.
 *
 * @throws MeshError NOT_FOUND; UNAVAILABLE if two nodes claim it: one of them must be lying, so the request goes to
 *   neither
 */
export function ownerOf({ documents, network, nodes }: Components, id: ReservationId): NodeId {
  const candidates = ownersAmong(id, nodes.all());
  const claiming =
    candidates.length > 1
      ? candidates.filter((node) => documents.node(node).collection(reservationsCollection).get(id))
      : candidates;
  // A node is the authority on its own reservations.
  if (claiming.includes(network.self)) return network.self;
  if (claiming.length > 1) {
    const names = claiming.map((node) => nodes.nameOf(node)).join(" and ");
    throw new MeshError("UNAVAILABLE", `${names} both claim this reservation: revoke the one that is wrong`);
  }
  const found = claiming[0] ?? candidates[0];
  if (found === undefined) throw new MeshError("NOT_FOUND", "Reservation not found on any node");
  return found;
}
