import { RulesFollower, rulesOfFormerMember } from "@pi-controller/firewall";
import type { Host } from "@pi-controller/hosts";
import { backgroundService, type Clock, type Logger, repeat, type Service } from "@pi-controller/runtime";
import type { Config } from "../config/config.ts";
import { portsForOthers } from "../network/addresses.ts";

export interface FormerMemberComponents {
  readonly host: Pick<Host, "changeFirewall" | "firewall" | "listeners" | "shareAddress" | "sharesAddress">;
  readonly ports: () => Parameters<typeof portsForOthers>[1];
  readonly clock: Clock;
  readonly logger: Logger;
}

const LOOK_MS = 10_000;

/**
 * What becomes of what a mesh had set up on a machine that has left it. It gives up the mesh's address. Its firewall stays, since nobody may open a machine by
 * revoking it, and goes on following its own ports, so that its page and SSH are in reach.
 */
export function formerMember(
  { clock, host, logger, ports }: FormerMemberComponents,
  config: Pick<Config, "allowFrom" | "listen" | "mdns">,
): readonly Service[] {
  const rules: ConstructorParameters<typeof RulesFollower>[0]["rules"] = (kept, sshPorts) =>
    rulesOfFormerMember(kept, portsForOthers(config, ports()), sshPorts);
  const giveUp = async () => {
    if (await host.sharesAddress()) await host.shareAddress(null);
  };
  const onError = (error: unknown) =>
    logger.warn({ error }, "This machine still shares the address of a mesh that it has left");
  const address = backgroundService("address of the former mesh", (subscriptions) =>
    subscriptions.add(repeat(clock, LOOK_MS, giveUp, onError)),
  );
  return [new RulesFollower({ clock, host, logger, rules }), address];
}
