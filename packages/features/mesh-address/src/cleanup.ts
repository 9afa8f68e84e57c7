import type { CleanupContext } from "@pi-controller/feature";
import { addressActions } from "./root/index.ts";

/** Gives up the virtual address on a machine that has left its mesh. */
export async function releaseMeshAddress({ rootClient }: CleanupContext): Promise<void> {
  const root = rootClient(addressActions);
  if (await root.sharesAddress()) await root.shareAddress(null);
}
