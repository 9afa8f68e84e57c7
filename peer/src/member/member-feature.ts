import type { BackupsFeature } from "@pi-controller/backups";
import type { Feature, OpenTunnel } from "@pi-controller/feature";
import type { InstallationPort } from "@pi-controller/http";
import type { IdentityCheck } from "@pi-controller/identity";
import type { PinEvents, PinsFeature } from "@pi-controller/pins";

/** The ports of a member's network, its HTTP edge and its move to new keys. Exactly one feature provides each. */
interface MemberPorts {
  /** Serves the script and package from which new machines install themselves. */
  readonly installation: InstallationPort;
  readonly identity: IdentityCheck;
  readonly recovery: BackupsFeature["recovery"];
  readonly openTunnel: OpenTunnel;
  readonly pinEvents: PinEvents;
  readonly activeStop: PinsFeature["activeStop"];
}

export interface MemberFeature extends Feature, Partial<MemberPorts> {}

/** @throws Error if no feature provides the port */
export function providedBy<Name extends keyof MemberPorts>(
  features: readonly Partial<MemberPorts>[],
  name: Name,
): MemberPorts[Name] {
  for (const feature of features) {
    const port = feature[name];
    if (port !== undefined) return port;
  }
  throw new Error(`No feature provides ${name}`);
}
