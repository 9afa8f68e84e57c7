import { join } from "node:path";
import type { SecurityUseCases } from "@pi-controller/access";
import type { Vault } from "@pi-controller/backups";
import type { Host, PodDevices } from "@pi-controller/hosts";
import type { InstallationPort } from "@pi-controller/http";
import type { IdentityFeature } from "@pi-controller/identity";
import { logProcedures, type RecentLines } from "@pi-controller/logs";
import { machineProcedures } from "@pi-controller/machine";
import type { Gossip, Network } from "@pi-controller/mesh";
import { type Operations, operationProcedures, type StepAction } from "@pi-controller/operations";
import type { MemberPins } from "@pi-controller/pins";
import type { CallContext, Implementation, Procedures, Requester } from "@pi-controller/procedures";
import type { DownloadImplementation } from "@pi-controller/procedures/download";
import type { UploadImplementation } from "@pi-controller/procedures/upload";
import type { InstallationPage } from "@pi-controller/provisioning";
import type { Service } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Trust } from "@pi-controller/trust";
import { AcceptedSignatures } from "./accepted-signatures.ts";
import { backupsFeature } from "./backups/member-backups.ts";
import type { Config } from "./config/config.ts";
import type { Component } from "./create-peer.ts";
import { addressFeature } from "./member-address.ts";
import type { CoreParts } from "./member-core.ts";
import { firewallFeature } from "./member-firewall.ts";
import { kubernetesFeature } from "./member-kubernetes.ts";
import { provisioningFeature } from "./member-provisioning.ts";
import { upgradesFeature } from "./member-upgrades.ts";
import { openSharedFiles } from "./shared-files.ts";
import { ACCEPTED } from "./storage/data-directory.ts";

export interface Feature {
  readonly name: string;
  readonly procedures: readonly Implementation[];
  /** What gives whole files. */
  readonly downloads?: readonly DownloadImplementation[];
  /** What takes whole files. */
  readonly uploads?: readonly UploadImplementation[];
  /** What its operations do at a node. */
  readonly actions?: readonly StepAction[];
  /** From which new machines install themselves. */
  readonly installation?: InstallationPort;
  /** Who asks from another node, when it is no user: undefined for evidence that it does not know. */
  readonly verify?: (evidence: string) => Promise<Requester> | undefined;
  /** Addresses at which all nodes answer in turn. */
  readonly sharedAddresses?: () => readonly string[];
  /** Started before the network, to hear of each peer that connects. */
  readonly earlyServices?: readonly Service[];
  /** Started in their order once the member talks to others, and stopped before that ends. */
  readonly services?: readonly Service[];
}

export interface FeatureParts extends CoreParts {
  readonly component: Component;
  /** For what one node has to ask of another on a user's behalf. */
  readonly procedures: Procedures;
  /** For long changes of many nodes. */
  readonly operations: Operations;
}

/** What some of them need of this machine, and of the member on it. */
export interface MachineParts {
  readonly config: Config;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly network: Network;
  readonly gossip: Gossip;
  readonly trust: Trust;
  readonly bootEpoch: number;
  readonly host: Host;
  /** Where Kubernetes finds this peer. */
  readonly podDevices: PodDevices;
  /** What this peer has written into its log lately. */
  readonly recentLog: RecentLines;
  /** Whether this peer can have its machine changed at all. */
  readonly hasRoot: () => boolean;
  readonly identity: IdentityFeature;
  /** Once the member is put together. */
  readonly security: () => Pick<SecurityUseCases, "authorize" | "enrolment" | "intents">;
  /** @throws MeshError UNAUTHENTICATED when that is not the user's password */
  readonly confirm: (password: string, context: CallContext) => Promise<void>;
  /** Has the authority of the mesh sign. @throws MeshError UNAUTHENTICATED; PERMISSION_DENIED for who is no admin */
  readonly signAsMesh: (bytes: Uint8Array, password: string, context: CallContext) => Promise<Uint8Array>;
  /** Asks this node's API whether it is ready, as a program would. */
  readonly apiAnswers: () => Promise<boolean>;
  /** Likewise. */
  readonly pins: () => Pick<MemberPins, "own" | "useCases">;
  /** By this node's own key. */
  readonly sign: (bytes: Uint8Array) => Uint8Array;
  /** Whether a node has signed something in that way. */
  readonly verify: (node: NodeId, bytes: Uint8Array, signature: Uint8Array) => boolean;
  /** Likewise. */
  readonly vault: Vault;
  /** Where this node's API answers the machine itself, once it does. */
  readonly apiUrl: () => string;
  /** Those that this node listens on, once it does. */
  readonly ports: () => { readonly port: number; readonly meshPort: number };
  /** Where this node serves, and what with. */
  readonly page: () => InstallationPage;
  /** By which people reach this node. */
  readonly hostNames: () => readonly string[];
}

/** The features of a member: the one place that knows them all. */
export function createFeatures(parts: FeatureParts, machine: MachineParts): readonly Feature[] {
  const { bootEpoch, host, identity, recentLog } = machine;
  const { clock, logger } = parts.component("peer");
  const shared = openSharedFiles(parts, machine);
  const kubernetes = kubernetesFeature(parts, machine, {
    ...shared,
    isNeeded: (sha256) => backups.isBackup(sha256),
    backups: () => backups.clusters,
  });
  const accepted = new AcceptedSignatures(join(machine.config.dataDir, ACCEPTED), logger);
  const saved = { files: shared.files, clusters: kubernetes.saved };
  const backups = backupsFeature(parts, machine, { ...saved, accepted });
  const address = addressFeature(parts, machine, accepted);
  return [
    { name: "files", procedures: [], earlyServices: [shared.files], services: [shared.packages] },
    { name: "identity", procedures: identity.procedures, services: identity.services },
    { name: "operations", procedures: operationProcedures(parts.operations) },
    {
      name: "logs",
      procedures: logProcedures({ clock, host, lines: recentLog, run: String(bootEpoch) }),
    },
    {
      name: "machine",
      procedures: machineProcedures({ ...machine, calls: parts.procedures }),
    },
    kubernetes,
    backups,
    provisioningFeature(parts, machine, shared),
    upgradesFeature(parts, machine, shared),
    address,
    firewallFeature(parts, machine, { place: kubernetes.place, addressPeers: address.peers }),
  ];
}
