// This feature's dependencies on other features. The peer connects them in `peer/src/wiring`.
import type { StatsFs } from "node:fs";
import type { SourceFile } from "@pi-controller/hosts";
import type { CallContext } from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { AppSummary } from "./contract/index.ts";

export interface AppsPorts {
  /** Loaded on first use. */
  readonly names: () => Promise<NamesPort>;
  readonly labels: () => LabelsPort;
  readonly images: ImagesPort;
  readonly backups: BackupsPort;
  readonly clusters: ClustersPort;
  readonly terminals: TerminalsPort;
  /** Whether this node is replacing another one right now, which restores that node's apps here. */
  readonly isTakingOver: () => boolean;
  /** Takes a deleted app's name out of all roles and token scopes, except those of one user. */
  readonly endGrants?: (name: string, exceptUser?: string) => Promise<void>;
}

export interface NamesPort {
  /** Why an app cannot have this host name, such as that a node has it; undefined if it can. */
  refusalOf(host: string): string | undefined;
  /**
   * Creates a CA that can sign server certificates for this host only.
   *
   * @returns its certificate and private key, in PEM
   * @throws MeshError if the caller is not an admin, or the password is wrong
   */
  certify(host: string, password: string, call: CallContext): Promise<{ certificate: string; key: string }>;
  /**
   * What to serve after the leaf, which changes while the mesh replaces its root.
   *
   * @param certificate from `certify`
   * @returns PEM, and whether the app must be certified again
   */
  chainOf(certificate: string): { readonly chain: string; readonly isOutdated: boolean };
  /** Answers mDNS queries for the host with this node's addresses, until the returned function is called. */
  announce(host: string): Unsubscribe;
}

/** The labels that every node can verify: those of a join token, and those that a user has signed. */
export interface LabelsPort {
  /** @param value undefined for any @returns false only if a user has signed something else; undefined if nobody has vouched for it */
  has(node: NodeId, key: string, value: string | undefined): boolean | undefined;
  /** Takes in the changes that have arrived. */
  adopt(): Promise<void>;
  observe(listener: () => void): Unsubscribe;
}

export interface UploadedImage {
  readonly digest: string;
  /** Such as `linux/arm64`. */
  readonly platforms: readonly string[];
  /** The TCP ports of its `EXPOSE` instructions. They are not signed, so they serve only as a hint. */
  readonly exposedPorts: readonly number[];
}

export interface ImagesPort {
  /** @returns undefined if no validly signed upload has this name */
  find(reference: string): Promise<UploadedImage | undefined>;
  /** Downloads an upload to this node. @returns its archive. @throws MeshError if it was deleted, or no live node has it */
  fetch(digest: string, signal: AbortSignal): Promise<SourceFile>;
}

/** A backup target or a local folder. Paths may include subfolders. Methods throw MeshError. */
export interface Storage {
  /** The path on this machine; undefined for a server. */
  readonly folder?: string | undefined;
  /** Measures a folder's drive; undefined for a server. */
  readonly space?: (() => Promise<StatsFs>) | undefined;
  /** The files in a folder and below it, relative to it. A folder that does not exist is empty. */
  list(folder: string): Promise<readonly { readonly path: string; readonly bytes: number }[]>;
  /** @returns undefined if the file does not exist */
  sizeOf(path: string): Promise<number | undefined>;
  /** @param range at most 4 MiB, within the file */
  read(path: string, range?: { readonly offset: number; readonly bytes: number }): Promise<Uint8Array>;
  /** Atomic. */
  write(path: string, content: Uint8Array): Promise<void>;
  /** Succeeds if the file does not exist. */
  remove(path: string): Promise<void>;
  close(): void;
}

export interface MeshTarget {
  /** A ULID, so older targets sort first. */
  readonly id: string;
  /** A node that lists it. Any member can. */
  readonly node: NodeId;
  /** Whether a user has added it on that node. */
  readonly isApproved: boolean;
  readonly isFolder: boolean;
  /** Whether it is a folder on that node's card, rather than a drive or a server. */
  readonly isOnSystemDisk: boolean;
}

export interface BackupsPort {
  targets(): readonly MeshTarget[];
  /** Identifies who opens backups: the emergency kit, or the admins while there is none. */
  kitRecipient(): string | undefined;
  hasKit(): boolean;
  /** The key to what was encrypted without a kit. @throws MeshError unless the caller is an admin, and this is their password */
  keyOfPassword(password: string, call: CallContext): Promise<string>;
  /** @returns an ASCII-armored age file */
  encrypt(content: Uint8Array, recipient: string): Promise<string>;
  /** @throws MeshError if it is not the right kit's key */
  decrypt(file: string, key: string): Promise<Uint8Array>;
  /** The node that has a target's credentials; undefined for an unknown target. */
  nodeOfTarget(target: string): NodeId | undefined;
  /** The node that stands in for a target's keeper; undefined while the keeper is up, or if there is none. */
  standbyFor(target: string, keeper: NodeId): NodeId | undefined;
  /** The members, in the order in which they stand in for a keeper that no signature names. */
  substitutes(): readonly NodeId[];
  /** Connects to one of this node's targets. @throws MeshError NOT_FOUND */
  openTarget(target: string): Promise<Storage>;
  openFolder(path: string): Promise<Storage>;
}

export type ClaimMetadata = Partial<
  Record<"annotations" | "labels", Readonly<Record<string, string>> | undefined>
>;

/** A claim that is bound to a folder on a node. `createdAt` is that of its volume. */
export type DiskClaim = ClaimMetadata &
  Readonly<Record<"createdAt" | "name" | "namespace" | "path" | "volume", string>>;

export interface ClustersPort {
  /** The apps in clusters that the caller may see. */
  listApps(call: CallContext): Promise<readonly AppSummary[]>;
  /** By host name, the deployment that has it. */
  hosts(): Promise<ReadonlyMap<string, string>>;
  /** What this node's cluster uses. Traefik's ports are forwarded, so no listening socket reveals them. */
  reserved(): { readonly tcpPorts: readonly number[]; readonly networks: readonly string[] };
  /** The name of the cluster that a node is in. */
  clusterOf(node: NodeId): string | undefined;
  /** Calls back when this node may have joined or left a cluster. */
  observeOwn(listener: () => void): Unsubscribe;
  /** Reads a claim that a pod on this node uses, with the kubelet's rights. @throws if Kubernetes refuses, or is down */
  readClaim(namespace: string, name: string): Promise<ClaimMetadata>;
  /** Those of this node's whole cluster; none unless it is a server. @throws if Kubernetes is down */
  listDiskClaims(): Promise<readonly DiskClaim[]>;
  /** Where a node may store backups of a cluster's data on this node; undefined if it may not. */
  backupGrantFor(
    dataSet: string,
    from: NodeId,
  ): Promise<{ readonly keeper: NodeId | null; readonly target: string | null } | undefined>;
}

/** Runs instead of a shell. */
export interface TerminalCommand {
  readonly command?: {
    argv: string[];
    isOneOff: boolean;
    user?: string | undefined;
    workdir?: string | undefined;
  };
  readonly isPiped?: boolean;
}

export interface TerminalsPort {
  /** Opens a terminal whose program is a shell in an app's container. @throws MeshError as `terminals.open` does */
  openInContainer(
    request: {
      node: NodeId;
      app: string;
      service: string;
      password: string;
      columns: number;
      rows: number;
    } & TerminalCommand,
    call: CallContext,
  ): Promise<{ node: NodeId; id: string; key: string }>;
}
