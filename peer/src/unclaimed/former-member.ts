import { RulesFollower, rulesOfFormerMember } from "@pi-controller/firewall";
import type { Host } from "@pi-controller/hosts";
import { type Clock, type Logger, repeat, type Service, type Timer } from "@pi-controller/runtime";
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
  let timer: Timer | undefined;
  const address: Service = {
    name: "address of the former mesh",
    async start() {
      timer = repeat(
        clock,
        () => LOOK_MS,
        async () => {
          if (await host.sharesAddress()) await host.shareAddress(null);
        },
        (error) => logger.warn({ error }, "This machine still shares the address of a mesh that it has left"),
      );
    },
    async stop() {
      timer?.cancel();
    },
  };
  return [new RulesFollower({ clock, host, logger, rules }), address];
}
