// What a member needs from particular features. Each port has one provider; `Feature` has the hooks that any may have.
import type { BackupsFeature } from "@pi-controller/backups";
import type { Feature, MeshContext, OpenTunnel } from "@pi-controller/feature";
import type { InstallationPort } from "@pi-controller/http";
import type { IdentityCheck } from "@pi-controller/identity";
import type { PinsFeature } from "@pi-controller/pins";
import type { FindTablet, JobRuns, Requester } from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { TimePolicy } from "@pi-controller/schema";
import type { AcceptKeyedReport } from "@pi-controller/schema/payload";
import type { DeviceReferences } from "../device-references/references.ts";

/** A member's features, in the order in which they start, and the ports that they provide. */
export interface FeatureSet<Ports extends CorePorts> {
  readonly features: readonly Feature[];
  readonly ports: Ports;
}

/** The ports of the core, which the simulation runs too. */
export interface CorePorts {
  /** Stops the outputs during a hardware alarm. */
  readonly hardwareAlarms: Pick<PinsFeature, "alarmsBefore" | "onHardwareEvent">;
  readonly place: Pick<MeshContext, "location" | "observePlace" | "timeZone">;
  readonly recoveryKeys: MeshContext["recoveryKeys"];
  /** Whether nodes wait for the time after a boot. */
  readonly timePolicy: () => TimePolicy;
  /** The host names of apps, in lower case. No node is certified for them, or serves its API under them. Called for every request. */
  readonly reservedHostNames: () => readonly string[];
}

/** The ports of authentication and certificates. */
export interface SecurityPorts extends Pick<CorePorts, "reservedHostNames"> {
  /** Identifies the jobs that call the API with a role. */
  readonly jobRuns: JobRuns;
  readonly deviceReferences: DeviceReferences;
  readonly findTablet: FindTablet;
  readonly sealRoot: BackupsFeature["sealRoot"];
  /** Verifies a cluster's controller that calls from another node. @returns undefined for evidence of another kind */
  readonly verifyController: (evidence: string) => Promise<Requester> | undefined;
  /** Virtual IP addresses that any node may hold. They go into each node's certificate. */
  readonly sharedAddresses: () => readonly string[];
}

/** The ports of the HTTP edge. */
interface ApiPorts {
  /** Answers `/report/KEY`. */
  readonly acceptKeyedReport: AcceptKeyedReport;
  readonly backupTargetsAt: BackupsFeature["targetsAt"];
  readonly hasCluster: (name: string) => boolean;
  readonly hasDevice: (name: string) => boolean;
  readonly identity: IdentityCheck;
  /** Serves the script and package from which new machines install themselves. */
  readonly installation: InstallationPort;
  /** Reports changes of tablets' rights, which end their open streams. */
  readonly observeTablets: (listener: () => void) => Unsubscribe;
  readonly openTunnel: OpenTunnel;
  readonly pinEvents: PinsFeature["pinEvents"];
  readonly reservationsNamed: PinsFeature["reservationsNamed"];
  readonly recovery: BackupsFeature["recovery"];
}

export interface MemberPorts extends CorePorts, SecurityPorts, ApiPorts {
  /** The emergency stop that has to survive a move to new keys. */
  readonly activeStop: PinsFeature["activeStop"];
}
