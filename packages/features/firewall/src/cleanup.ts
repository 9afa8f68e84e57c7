import type { CleanupContext } from "@pi-controller/feature";

/** Removes the firewall of a machine that has left its mesh: nobody could manage it, and its rules would block the next use. */
export async function removeFirewall({ host, logger }: CleanupContext): Promise<void> {
  const { kept, trying } = await host.firewall();
  if (kept === null && trying === null) return;
  await host.removeFirewall();
  logger.warn({}, "This machine belongs to no mesh any more, so its firewall was removed");
}
