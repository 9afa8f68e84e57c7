import { allPages, type Completions, type Mesh, matching } from "@pi-controller/cli-kit";
import type { GpioView } from "@pi-controller/hardware/schemas";
import { listReservations } from "../contract/index.ts";

/** Offers nodes, and after a node its reserved pins. @param words the arguments so far */
export async function completePin(
  values: Completions,
  [node, pin]: readonly string[],
): Promise<readonly string[]> {
  if (node === undefined) return values.names("node");
  return pin === undefined ? ((await reservedPins(values.mesh, node)) ?? []) : [];
}

/** @returns undefined if `node` is not a node */
export async function reservedPins(mesh: Mesh, node: string): Promise<readonly string[] | undefined> {
  const [found] = matching(await mesh.names.entries("node"), node);
  if (found === undefined) return undefined;
  return (await grantedReservations(mesh))
    .filter((each) => each.node === found.id)
    .map(({ resource }) => resource);
}

/** All reserved pins of the mesh, as `NODE/PIN`. */
export async function reservationNames(mesh: Mesh): Promise<readonly string[]> {
  const [granted, labels] = await Promise.all([grantedReservations(mesh), mesh.names.labels("node")]);
  return granted.map(({ node, resource }) => `${labels.get(node) ?? node}/${resource}`);
}

async function grantedReservations(mesh: Mesh): Promise<readonly GpioView[]> {
  return (await allPages((page) => mesh.call(listReservations, { ...page, state: "granted" }))).items;
}
