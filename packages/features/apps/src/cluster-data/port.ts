// What this feature offers for the data of apps in clusters. Their own feature knows what to back up, and when to restore it.
import type { NodeId } from "@pi-controller/schema";
import type { VolumeClaim } from "../contract/index.ts";

/** The volumes of one function, the objects of one store, or a volume that belongs to no app. Each node that backs it up has a repository of its own. */
export interface DataSet {
  /** A DNS label, which names the repository. */
  readonly name: string;
  readonly revision: number;
  /** Set for a volume that belongs to no app. */
  readonly volume?: VolumeClaim;
  readonly policy: {
    /** Null for the mesh's target, or else the oldest other node. */
    readonly keeper: NodeId | null;
    readonly target: string | null;
    readonly everyHours: number;
    readonly keep: number;
  };
}

/** `folder` is the name of a folder in K3s' storage folder. */
export type VolumeFolders = readonly { readonly name: string; readonly folder: string }[];

export type DataSource =
  /** The pod with this uid is paused for the second pass. */
  | { readonly pod: string; readonly volumes: VolumeFolders }
  /** A volume by its name, wherever its folder is. These pods are paused, and no other may begin to use it. */
  | { readonly volume: string; readonly pods: readonly string[] }
  /** Lines of text, without their line breaks. */
  | { readonly objects: AsyncIterable<string> };

export type DataDestination =
  | { readonly volumes: VolumeFolders }
  /** Replaces the files of an existing volume, and keeps the current ones. */
  | { readonly volume: string; readonly restoreId: string }
  | { readonly objects: (lines: AsyncIterable<string>) => Promise<void> };

export interface StoredBackup {
  readonly id: string;
  readonly at: string;
  readonly bytes: number;
  readonly revision: number;
  readonly testedAt: string | null;
  readonly repository: string;
  /** Set on the newest backup if data has vanished: the last backup that has it. */
  readonly lastGood?: string | undefined;
  readonly keeper: NodeId;
  readonly target: string | null;
  /** The node that may add to its repository, if any. */
  readonly writer: NodeId | undefined;
}

export interface BackupToRestore {
  readonly name: string;
  readonly keeper: NodeId;
  /** From the keeper's `lend`. */
  readonly loan: unknown;
  readonly snapshot: string;
}

/** Methods throw MeshError. */
export interface DataBackups {
  /** Makes a backup on this node, and tries to restore it if that is due or `test` is set. */
  backUp(
    dataSet: DataSet,
    source: DataSource,
    options: {
      readonly signal: AbortSignal;
      readonly test?: boolean;
      /** Lets the last backup of data that has vanished expire. */
      readonly releaseLastGood?: boolean | undefined;
    },
  ): Promise<void>;
  /** Starts calling `backUp` for each data set whose backup is due. It must report its own failures. */
  schedule<Each extends DataSet>(
    dataSets: () => readonly Each[],
    backUp: (dataSet: Each, signal: AbortSignal) => Promise<void>,
  ): { stop(): Promise<void> };
  /** On the keeper, and only for a step of a signed restore. @returns a secret */
  lend(repository: string): Promise<unknown>;
  restore(backup: BackupToRestore, destination: DataDestination, signal: AbortSignal): Promise<void>;
  /** Finds repositories on this node's disk or target with the emergency kit's key, and keeps them from now on. */
  adopt(name: string, target: string | null, key: string): Promise<unknown>;
}

export interface ClusterDataPort {
  /** A data set's backups at all keepers, newest first. */
  backupsOf(name: string): readonly StoredBackup[];
  /** The node that has a target's credentials; undefined for an unknown target. */
  nodeOfTarget(target: string): NodeId | undefined;
  load(): Promise<DataBackups>;
}
