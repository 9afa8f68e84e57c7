import type { CleanupContext } from "@pi-controller/feature";
import { hostActions } from "@pi-controller/hosts";

/** Gives up the virtual address on a machine that has left its mesh. */
export async function releaseMeshAddress({ rootClient }: CleanupContext): Promise<void> {
  const root = rootClient(hostActions);
  if (await root.sharesAddress()) await root.shareAddress(null);
}
