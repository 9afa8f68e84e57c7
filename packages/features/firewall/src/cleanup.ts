import type { CleanupContext } from "@pi-controller/feature";
import { firewallActions } from "./root/index.ts";

/** Removes the firewall of a machine that has left its mesh: nobody could manage it, and its rules would block the next use. */
export async function removeFirewall({ logger, rootClient }: CleanupContext): Promise<void> {
  const root = rootClient(firewallActions);
  const { kept, trying } = await root.firewall();
  if (kept === null && trying === null) return;
  await root.removeFirewall();
  logger.warn({}, "This machine belongs to no mesh any more, so its firewall was removed");
}
