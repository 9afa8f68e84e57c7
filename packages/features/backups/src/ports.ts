import type { KnownNodes } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { ClusterData } from "./clusters/cluster-file.ts";
import type { BackupPart, BackupSummary } from "./contract/index.ts";
import type { OpenedBackup } from "./format/backup-file.ts";
import type { MeshContent, SavedNode, SavedReservation } from "./format/mesh-content.ts";

export interface BackupNodes extends KnownNodes {
  /** Of its board; undefined while that is not known. */
  memoryBytesOf(node: NodeId): number | undefined;
}

/** Port: what the mesh consists of now. */
export interface MeshSource {
  /** For people to tell one mesh from another. */
  describe(): { readonly id: string; readonly name: string; readonly displayName?: string };
  collect(): Promise<Omit<MeshContent, "backups">>;
  /** Name of somebody who can restore it. */
  admin(): string;
  summarise(content: Omit<MeshContent, "backups">): BackupSummary;
}

/** Port: puts back what a node had, on this one. */
export interface Places {
  /** Name and labels. */
  take(node: SavedNode, correlationId: string): Promise<void>;
  /** On behalf of its holder. @throws MeshError as the owner of the pin does */
  reserve(reservation: SavedReservation, correlationId: string): Promise<void>;
}

export interface TrialRequest {
  readonly backup: string;
  /** Opens it. */
  readonly key: string;
  /** An admin in it. */
  readonly userName: string;
}

/** Port: restores a backup into a peer that is thrown away afterwards. */
export interface RestoreTrial {
  /** Why this machine should not try now, for people, as when it has too little memory; undefined when it can. */
  refusal(): string | undefined;
  /**
   * @returns what the peer has, as its API tells it
   * @throws MeshError that says what went wrong
   */
  run(request: TrialRequest, signal: AbortSignal): Promise<BackupSummary>;
}

/** A cluster that this node is a server of. */
export interface SavedCluster {
  readonly id: string;
  readonly uid: string;
  /** Of K3s. */
  readonly version: string;
  /** As clusters keep it. */
  readonly record: Readonly<Record<string, unknown>>;
}

/** Port: what is in the cluster of this node. */
export interface ClusterSource {
  /** The cluster that this node has to save: one of its servers does it for all. Undefined for the others. */
  inTurn(): SavedCluster | undefined;
  /** Has the data read once, as they are at one moment; nothing of them is left behind. @throws MeshError as `Host` */
  read<T>(use: (data: ClusterData) => Promise<T>): Promise<T>;
}

export interface PartPasswords {
  /** Of the user who asks. */
  readonly password?: string | undefined;
  /** For users who are not there any more. */
  readonly newPassword?: string | undefined;
}

/** One thing that is otherwise than in a backup. */
export interface Difference {
  readonly name: string;
  /** What would be done, for people. */
  readonly change: string;
  /** Why it cannot be done. */
  readonly problem: string | null;
  /** Asked of all before anything is changed. @throws MeshError INVALID_ARGUMENT for what the request lacks */
  readonly demandInput?: () => void;
  /** @throws MeshError */
  readonly apply: () => Promise<unknown>;
}

/** Port: parts of the mesh as it is now. */
export interface MeshParts {
  /** @returns what the backup has, by name, and what is otherwise now. @throws MeshError INVALID_ARGUMENT for a forged one */
  compare(
    part: BackupPart,
    opened: OpenedBackup,
    passwords: PartPasswords,
    context: CallContext,
  ): Promise<{ readonly names: readonly string[]; readonly differences: readonly Difference[] }>;
}

/** Port: who decides on the kit. */
export interface BackupAuthority {
  /**
   * Has the mesh itself sign, for an admin who asks. It outlasts their password, their login and the node that they are logged in
   * on: a kit on paper is for the time when all that has changed.
   *
   * @throws MeshError UNAUTHENTICATED for a wrong password, PERMISSION_DENIED for somebody who is no admin
   */
  sign(digest: string, password: string, context: CallContext): Promise<string>;
  isSigned(signature: string, digest: string): Promise<boolean>;
}

export interface BackupEvents {
  emit(
    type: "backup.made" | "backup.proved" | "backup.failed",
    data: { readonly backup: string; readonly problem?: string },
  ): void;
}
