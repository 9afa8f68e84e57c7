// What plans say about the mesh's virtual address, through which kubectl survives the loss of a server.
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { PlannedNode } from "../contract/index.ts";
import type { ChosenAddress } from "../plans/create-cluster.ts";
import { type ClusterMember, serversOf } from "../plans/members.ts";
import type { ClustersPorts } from "../ports.ts";

type Components = Pick<ClustersPorts, "addressSetup" | "virtualAddress">;

const NO_VIRTUAL_ADDRESS =
  "kubectl stops working with the server that it names, unless the mesh has a virtual address.";
const SET_IT = "To set one, install keepalived on the servers, and run pictl mesh address set.";
export const OFFER_AT_CREATION =
  "Give the new cluster one (--virtual-address), which also installs keepalived. Or install that later, and run pictl mesh address set.";

/** Checks the address, and has the user sign it, since no step can. @throws MeshError INVALID_ARGUMENT that names `virtualAddress`; PERMISSION_DENIED */
export async function chooseVirtualAddress(
  { addressSetup, virtualAddress }: Components,
  { address, dryRun }: { readonly address: string; readonly dryRun: boolean },
  context: CallContext,
): Promise<ChosenAddress> {
  const invalid = (message: string) =>
    fieldError("Invalid request: virtualAddress", "virtualAddress", message);
  const current = virtualAddress() ?? address;
  // Bookmarks and other clusters' kubeconfigs depend on it.
  if (current !== address) throw invalid(`must be ${current}, which the mesh already has`);
  await addressSetup.check(address, context).catch((error: unknown) => {
    const [field] = error instanceof MeshError ? (error.details.fields ?? []) : [];
    throw field === undefined ? error : invalid(field.message);
  });
  if (virtualAddress() === address) return { address };
  return { address, choice: dryRun ? "" : await addressSetup.sign(address, context) };
}

export function remarksOnFailover(
  { virtualAddress }: Components,
  joining: readonly PlannedNode[],
  members: readonly ClusterMember[] = [],
  advice: string = SET_IT,
): string[] {
  const added = joining.filter(({ role }) => role === "server").length;
  const hasSpareServer = added > 0 && added + serversOf(members).length > 2;
  return hasSpareServer && virtualAddress() === undefined ? [`${NO_VIRTUAL_ADDRESS} ${advice}`] : [];
}
