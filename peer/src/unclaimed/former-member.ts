import type { Host } from "@pi-controller/hosts";
import {
  backgroundService,
  type Clock,
  type Logger,
  type Service,
  SingleTimer,
} from "@pi-controller/runtime";

export interface FormerMemberComponents {
  readonly host: Pick<Host, "firewall" | "removeFirewall" | "shareAddress" | "sharesAddress">;
  readonly clock: Clock;
  readonly logger: Logger;
}

const RETRY_MS = 10_000;

/**
 * Removes what a mesh had set up on a machine that no longer belongs to it: the firewall and the virtual address. Nobody
 * could manage them any more, and stale rules would block the machine's next use. Retries until both are gone.
 */
export function formerMember({ clock, host, logger }: FormerMemberComponents): Service {
  const removeFirewall = async () => {
    const { kept, trying } = await host.firewall();
    if (kept === null && trying === null) return;
    await host.removeFirewall();
    logger.warn({}, "This machine belongs to no mesh any more, so its firewall was removed");
  };
  const giveUpAddress = async () => {
    if (await host.sharesAddress()) await host.shareAddress(null);
  };
  return backgroundService("cleanup after the former mesh", (subscriptions) => {
    let isStopped = false;
    const timer = new SingleTimer(clock, () => void cleanUp());
    async function cleanUp(): Promise<void> {
      const results = await Promise.allSettled([removeFirewall(), giveUpAddress()]);
      const error: unknown = results.find((result) => result.status === "rejected")?.reason;
      if (error === undefined || isStopped) return;
      logger.warn({ error }, "Could not remove the former mesh's firewall or virtual address; trying again");
      timer.set(RETRY_MS);
    }
    subscriptions.add(timer, () => {
      isStopped = true;
    });
    void cleanUp();
  });
}
