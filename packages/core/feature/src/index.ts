// What a feature is, and what the peer gives it. Types only.
import type { Documents } from "@pi-controller/document";
import type { FileStore } from "@pi-controller/files";
import type { Host, RootClientFactory } from "@pi-controller/hosts";
import type { PackageSource } from "@pi-controller/hosts/package";
import type { Gossip, Network } from "@pi-controller/mesh";
import type { Operations, StepAction } from "@pi-controller/operations";
import type { CallContext, Implementation, Procedures, Requester } from "@pi-controller/procedures";
import type { DownloadImplementation } from "@pi-controller/procedures/download";
import type { UploadImplementation } from "@pi-controller/procedures/upload";
import type { NodeUseCases } from "@pi-controller/roster";
import type { Clock, Logger, Random, Service } from "@pi-controller/runtime";
import type { Access, Board, EventsOf, Health, Manifest, NodeId, SettingsOf } from "@pi-controller/schema";
import type { EventBus } from "@pi-controller/telemetry";
import type { BackupPart } from "./backup.ts";
import type { MetricsCollector } from "./metrics.ts";

/** What a feature adds to a peer. */
export interface Feature {
  readonly procedures?: readonly Implementation[];
  /** Procedures that answer with a whole file. */
  readonly downloads?: readonly DownloadImplementation[];
  /** Procedures that take a whole file. */
  readonly uploads?: readonly UploadImplementation[];
  /** What the steps of its operations do at a node. */
  readonly actions?: readonly StepAction[];
  /** What it saves in backups of the mesh, and how that is restored. */
  readonly backupParts?: readonly BackupPart[];
  /** Started before the network, to hear of each peer that connects. */
  readonly earlyServices?: readonly Service[];
  /** Started in their order once the peer talks to others, and stopped before that ends. */
  readonly services?: readonly Service[];
  /** Verifies a caller from another node that is not a user. @returns undefined for evidence of another kind */
  readonly verify?: (evidence: string) => Promise<Requester> | undefined;
  /** Addresses at which all nodes answer in turn; they go into each node's certificate. */
  readonly sharedAddresses?: () => readonly string[];
  /** Listed by `/healthz` and `/readyz`. They do not affect the peer's readiness, since everything else still works. */
  readonly healthChecks?: () => Health["checks"];
  /** Its Prometheus metrics, served at `/metrics`. */
  readonly metrics?: MetricsCollector;
}

/**
 * What the peer offers to every feature. A feature picks the members that it uses, and declares a port for anything that it
 * needs from another feature.
 *
 * @typeParam Declared `typeof manifest`, which gives `settings` and `events` their types
 */
export interface FeatureContext<Declared extends Manifest = Manifest> {
  readonly settings: SettingsOf<Declared>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** A new ULID. */
  readonly newId: () => string;
  /** The time that the mesh agrees on, in ms since 1970. */
  readonly now: () => number;

  readonly nodes: KnownNodes;
  /** All nodes with their labels, addresses and metrics, including machines that run no peer yet. */
  readonly roster: NodeUseCases;
  /** Undefined until that node has described its board. */
  readonly boardOf: (node: NodeId) => Board | undefined;
  /** The URLs at which a node last said that its API answers. */
  readonly apiUrlsOf: (node: NodeId) => readonly string[];
  readonly documents: Pick<Documents, "mesh" | "own" | "node" | "status">;
  readonly network: Pick<Network, "self" | "request" | "handle">;
  /** Broadcasts to all members, with no guarantee of delivery. */
  readonly gossip: Gossip;
  readonly events: EventBus<EventsOf<Declared>>;
  /** Large files, passed from node to node. */
  readonly files: FileStore;
  /** Creates this feature's private directory if necessary, and returns its path. It is wiped when the node leaves its mesh. */
  readonly dataDirectory: () => Promise<string>;
  /** Calls procedures on a user's behalf, here or at another node. */
  readonly calls: Pick<Procedures, "call">;
  readonly operations: Operations;

  readonly signatures: UserSignatures;
  /** @throws MeshError UNAUTHENTICATED when that is not the password of the user who asks */
  readonly confirm: (password: string, context: CallContext) => Promise<void>;

  /** The general root actions on this machine. */
  readonly host: Host;
  /** Creates the client for a feature's own root actions, which must be on the helper's allow-list. */
  readonly rootClient: RootClientFactory;
  /** Whether this peer can have its machine changed at all. */
  readonly hasRoot: () => boolean;
  /** Whether board and machine are simulated: then nothing on the real network may be asked. */
  readonly isSimulated: boolean;
  /** Our own Debian package. */
  readonly packages: Pick<PackageSource, "find" | "installed" | "read">;
  /** Where this node's API answers the machine itself, once it is started. */
  readonly apiUrl: () => string;
  /** Names by which people reach this node, such as `pi-a.local`. */
  readonly hostNames: () => readonly string[];
  /** Asks the API at a URL whether it is ready, over a new connection. Never rejects. */
  readonly isReady: (url: string) => Promise<boolean>;
}

/**
 * Undoes what a feature has set up on the machine. It runs whenever a peer starts without a mesh, and again until it succeeds,
 * so it must do nothing if there is nothing to undo.
 */
export type Cleanup = (context: CleanupContext) => Promise<void>;

/** What is left of a `FeatureContext` on a node that belongs to no mesh. */
export type CleanupContext = Pick<FeatureContext, "logger" | "rootClient">;

/** The nodes that run a peer. */
export interface KnownNodes {
  readonly self: NodeId;
  /** This one among them. */
  all(): readonly NodeId[];
  /** Its id when it has no name. */
  nameOf(node: NodeId): string;
  isAlive(node: NodeId): boolean;
}

/** @param digest SHA-256 of all that was decided, hexadecimal */
export type SignatureCheck = (signature: string, digest: string) => Promise<boolean>;

/** Any member can write into the mesh document, so what users decide there counts only by their signature. */
export interface UserSignatures {
  /** Signed by a user who has this right now, with a login or token that still counts. */
  current(access: Access): SignatureCheck;
  /** The same, now or at any earlier time when this node checked: it goes on counting after the user has logged out. */
  accepted(access: Access): SignatureCheck;
  /** Signed by a user who had this right, with an API token that has been revoked since. */
  former(access: Access): SignatureCheck;
}
