// Types for a feature, and for the context that the peer gives it.
import type { Socket } from "node:net";
import type { Documents } from "@pi-controller/document";
import type { FileStore } from "@pi-controller/files";
import type { Host, RootClientFactory } from "@pi-controller/hosts";
import type { PackageSource } from "@pi-controller/hosts/package";
import type { Gossip, Network, SelfReportSigner } from "@pi-controller/mesh";
import type { Operations, StepAction } from "@pi-controller/operations";
import type {
  CallContext,
  Implementation,
  MeshNodes,
  Procedures,
  UserEvidence,
} from "@pi-controller/procedures";
import type { DownloadImplementation } from "@pi-controller/procedures/download";
import type { RelayImplementation } from "@pi-controller/procedures/relay";
import type { UploadImplementation } from "@pi-controller/procedures/upload";
import type { NodeUseCases } from "@pi-controller/roster";
import type { Clock, Logger, Random, Service, Unsubscribe } from "@pi-controller/runtime";
import type {
  Board,
  EventsOf,
  Health,
  ManagedKeyOf,
  Manifest,
  MeshLocation,
  MetricsSample,
  NodeId,
  PathsOf,
  SettingsOf,
} from "@pi-controller/schema";
import type { EventBus } from "@pi-controller/telemetry";
import type { Trust } from "@pi-controller/trust";
import type { BackupPart } from "./backup.ts";
import type { ConflictSource, DeletionSource } from "./conflicts.ts";
import type { MetricsCollector } from "./metrics.ts";
import type { OldCardPart } from "./old-card.ts";
import type { ProblemSource } from "./problems.ts";
import type { Handover } from "./recovery/handover.ts";
import type { OwnEdits } from "./resources/own-edits.ts";
import type { RecoveryKeys } from "./secrets/sealed-copy.ts";
import type { SignedRecordSource, UserSignatures } from "./signatures.ts";
import type { State, Vault } from "./state/index.ts";

export type * from "./signatures.ts";

/** The proxy credentials of an HTTP CONNECT request. The host that it asks for is ignored. */
export interface TunnelRequest {
  readonly user: string;
  readonly password: string;
}

/** Connects to the far end of a tunnel, which must authenticate the client itself. @throws MeshError to refuse */
export type OpenTunnel = (request: TunnelRequest) => Promise<Socket>;

/** The parts that any feature may add to a peer. What only one can provide is a port: see `peer/src/member/feature-ports.ts`. */
export interface Feature {
  readonly procedures?: readonly Implementation[];
  /** Procedures that return a file. */
  readonly downloads?: readonly DownloadImplementation[];
  /** Procedures that accept a file. */
  readonly uploads?: readonly UploadImplementation[];
  /** Routes that pass requests on to users' programs. */
  readonly relays?: readonly RelayImplementation[];
  /** The steps that its operations run on a node. */
  readonly actions?: readonly StepAction[];
  /** The data that it saves in backups of the mesh, and how that is restored. */
  readonly backupParts?: readonly BackupPart[];
  /** Imports what it passes from an old node to its replacement, besides its backup parts. */
  readonly handovers?: () => Promise<readonly Handover[]>;
  /** Its handling of a start from an old copy of this node's card. */
  readonly oldCardPart?: OldCardPart;
  /** The records that users sign for it. */
  readonly signedRecords?: readonly SignedRecordSource[];
  /** Whether something without a signature, such as a formula, acts with this user's rights. Their former rights are then kept. */
  readonly actsFor?: (userId: string) => boolean;
  /** The problems of the things that it runs. */
  readonly problems?: ProblemSource;
  /** The edits of its resources that have lost to concurrent ones. */
  readonly conflicts?: ConflictSource;
  /** Its deleted resources, so that users can bring one back without knowing its name. */
  readonly deletions?: DeletionSource;
  /** Whether the mesh has any of its objects. Open pages poll this for their menu, so it must not load code or ask other nodes. */
  readonly isInUse?: () => boolean;

  // Services start in the order of these four lists, and stop in reverse. Most features need only the last.
  /** Started first, before the documents and the network. */
  readonly earlyServices?: readonly Service[];
  /** Started once the documents are open, while they still hold only what the disk had. */
  readonly storageServices?: readonly Service[];
  /** Started as soon as the network and the roster run, before anything slow. For outputs that float until they are driven. */
  readonly safetyServices?: readonly Service[];
  /** Started when the peer is ready to talk to others. */
  readonly services?: readonly Service[];
  /** Called first when the peer stops, before anything waits for the disk or the network. `comesBack` marks a planned restart. */
  readonly beforeStop?: (stop: { readonly comesBack: boolean }) => void;

  /** Called on the node where a user has set the mesh's time zone. Moves that user's schedules; see `followsAfterSave`. */
  readonly followTimeZone?: (timeZone: string, call: CallContext) => Promise<void>;
  /** Called with each sample of this machine's metrics. */
  readonly onMetricsSample?: (sample: MetricsSample) => void;
  /** Listed by `/healthz` and `/readyz`. They do not affect the peer's readiness, since everything else still works. */
  readonly healthChecks?: () => Health["checks"];
  /** Its Prometheus metrics, served at `/metrics`. */
  readonly metrics?: MetricsCollector;
}

/**
 * The part of a `FeatureContext` that needs no real machine. A feature that uses nothing else also runs in the simulation.
 *
 * @typeParam Declared `typeof manifest`, which gives `events` its types
 */
export interface MeshContext<Declared extends Manifest = Manifest> {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Creates a ULID. */
  readonly newId: () => string;
  /**
   * The time that the mesh agrees on, as Unix time in ms. It may be stale after a boot: start timed work only while
   * `trust.clock.isKnown()`, and delete old data by `trust.clock.retentionNow()`.
   */
  readonly now: () => number;
  /** The mesh's IANA time zone, or undefined if it has none. Admins can change it, so do not keep the result. */
  readonly timeZone: () => string | undefined;
  /** The mesh's location, or undefined if it has none. Admins can change it, so do not keep the result. */
  readonly location: () => MeshLocation | undefined;
  /** Calls back when the location or time zone may have changed, or has been loaded. Call it no earlier than in a `start`. */
  readonly observePlace: (listener: () => void) => Unsubscribe;
  /** Increases with each start of this peer. */
  readonly bootEpoch: number;
  /**
   * Whether the data directory is on another card than before, and so is a copy that may be out of date. It is set in every run
   * until the peer has caught up and each `OldCardPart.applyChangedCard` has resolved.
   */
  readonly isCardChanged: boolean;

  readonly nodes: KnownNodes;
  /** The members' liveness in detail, and changes of it. */
  readonly membership: MeshNodes;
  /** All nodes with their labels, addresses and metrics, including machines that run no peer yet. */
  readonly roster: NodeUseCases;
  /** Undefined until that node has described its board. */
  readonly boardOf: (node: NodeId) => Board | undefined;
  /** A node's label `site`, or `""` without one. Addresses are unique only within a site. */
  readonly siteOf: (node: NodeId) => string;
  /** The URLs that a node last announced for its API. */
  readonly apiUrlsOf: (node: NodeId) => readonly string[];
  readonly documents: Pick<Documents, "mesh" | "own" | "node" | "status">;
  /** How far the documents have caught up with other peers since the start, and the pace of their broadcasts. */
  readonly documentSync: Pick<
    Documents,
    "observeNewerCopy" | "observeSyncedPeers" | "staggerBroadcasts" | "syncedPeers" | "wasLost"
  >;
  /**
   * Resolves once this node has what the mesh decided while it was off, or has waited 15 s for it; at once in a mesh of one.
   * Wait for it before acting on stored orders, but never in a service's `start`. It stays pending if the peer stops first.
   */
  readonly caughtUp: Promise<void>;
  readonly network: Pick<Network, "self" | "request" | "handle">;
  /** Broadcasts to all members, with no guarantee of delivery. */
  readonly gossip: Gossip;
  readonly events: EventBus<EventsOf<Declared>>;
  /** Calls procedures on a user's behalf, here or at another node. */
  readonly calls: Pick<Procedures, "call">;
  /** Subscribes to the changes that a procedure streams. */
  readonly feeds: Pick<Procedures, "follow">;
  readonly operations: Operations;

  /** The verified members, users and roles. */
  readonly trust: Pick<Trust, "clock" | "now" | "observe" | "view">;
  /** For `Secrets`. Call it no earlier than in a `start`. */
  readonly recoveryKeys: RecoveryKeys;
  /** Signs as this node, and verifies the signatures of others. */
  readonly signer: SelfReportSigner;
  /** Verifies which user is behind a forwarded call or a signed intent. */
  readonly evidence: UserEvidence;
}

/**
 * The services that the peer offers to every feature. A feature picks the members that it uses, and declares a port for
 * anything that it needs from another feature.
 *
 * @typeParam Declared `typeof manifest`, which gives `settings`, `events`, `paths` and `vault` their types
 */
export interface FeatureContext<Declared extends Manifest = Manifest> extends MeshContext<Declared> {
  readonly settings: SettingsOf<Declared>;
  /** Opens the managed files among the manifest's `stateFiles`. */
  readonly state: State<ManagedKeyOf<Declared>>;
  /** The paths of its other `stateFiles`. The feature creates each on first use. */
  readonly paths: PathsOf<Declared>;
  /** Encrypts with a key that only this feature on this node has. Available if the manifest has a `vaultSubject`. */
  readonly vault: Declared extends { readonly vaultSubject: string } ? Vault : unknown;
  /** Large files, which nodes fetch from each other. */
  readonly files: FileStore;

  readonly signatures: UserSignatures;
  /** For `ResourceStore`. */
  readonly ownEdits: OwnEdits;
  /** Checks the calling user's password. @throws MeshError UNAUTHENTICATED */
  readonly confirm: (password: string, context: CallContext) => Promise<void>;

  /** The general root actions on this machine. */
  readonly host: Host;
  /** Creates the client for a feature's own root actions, which must be on the helper's allow-list. */
  readonly rootClient: RootClientFactory;
  /** Whether root actions are available on this machine. */
  readonly hasRoot: () => boolean;
  /** Whether the board and machine are simulated. If so, a feature must not contact the real network. */
  readonly isSimulated: boolean;
  /** Pi-Controller's own Debian package. */
  readonly packages: Pick<PackageSource, "find" | "installed" | "read">;
  /** The local URL of this node's API. Available once the peer has started. */
  readonly apiUrl: () => string;
  /** Names by which people reach this node, such as `pi-a.local`. */
  readonly hostNames: () => readonly string[];
  /** Asks the API at a URL whether it is ready, over a new connection. Never rejects. */
  readonly isReady: (url: string) => Promise<boolean>;
}

/** The nodes that run a peer. */
export interface KnownNodes {
  readonly self: NodeId;
  /** Includes this node. */
  all(): readonly NodeId[];
  /** The node's name, or its id if it has none. */
  nameOf(node: NodeId): string;
  isAlive(node: NodeId): boolean;
}
