import type { CleanupContext } from "@pi-controller/feature";

/** Gives up the virtual address on a machine that has left its mesh. */
export async function releaseMeshAddress({ host }: CleanupContext): Promise<void> {
  if (await host.sharesAddress()) await host.shareAddress(null);
}
