import type { FeatureContext } from "@pi-controller/feature";
import type { BackupPart, PartRestoreRequest, SavedNode } from "@pi-controller/feature/backup";
import { LazyService } from "@pi-controller/feature/lazy-service";
import type { KeptCopy } from "@pi-controller/feature/old-card";
import type { CallContext } from "@pi-controller/procedures";
import type { Labels, NodeId } from "@pi-controller/schema";
import type { Trust } from "@pi-controller/trust";
import { accessDigest } from "./access-digest.ts";
import { BackupMaker } from "./backup-maker.ts";
import { clusterSource } from "./clusters/cluster-source.ts";
import { type ClusterBackups, createClusterBackups } from "./clusters/create-cluster-backups.ts";
import { DeletedBackups } from "./deleted-backups.ts";
import { Directory } from "./directory.ts";
import { EmergencyKit } from "./emergency-kit.ts";
import type { NodeSigner } from "./format/backup-file.ts";
import type { KitChangeComponents } from "./kit/changes.ts";
import { isSigned } from "./kit/records.ts";
import type { RecoveryComponents } from "./kit/recovery.ts";
import { remindOfKit } from "./kit/reminder.ts";
import { LostNodes } from "./lost-nodes.ts";
import { BackupMaintenance } from "./maintenance.ts";
import type { manifest } from "./manifest.ts";
import { MeshSource, type MeshSourceComponents } from "./mesh-source.ts";
import { UnsignedLostNodes } from "./migrations/lost-nodes.ts";
import { RestoreFinisher, type RestoreFinisherComponents } from "./pending-restore.ts";
import type { ClusterSource, K3sSnapshots, PinRestores, RestoreTrial, UnattendedRestore } from "./ports.ts";
import {
  MESH,
  type RestoreProgress,
  restorationCollection,
  restoreProgressCollection,
  unfinishedRestore,
} from "./records.ts";
import type { Succession } from "./rekeying/succession.ts";
import { adoptRestoreSource } from "./restore-source.ts";
import type { MeshRestore } from "./restoring/mesh-restore.ts";
import { unrestoredPart, withLostNodes } from "./restoring/unrestored.ts";
import { Schedule, type ScheduleComponents } from "./schedule.ts";
import { collectSecrets } from "./secrets/collecting.ts";
import { createSuccessors, type NamesakeComponents, type Successors } from "./successors.ts";
import { Approvals } from "./targets/approvals.ts";
import { openTarget } from "./targets/open-target.ts";
import { TargetStore } from "./targets/target-store.ts";
import { Targets } from "./targets/targets.ts";

/** The dependencies of backups, beyond the context of every feature. */
export interface BackupsPorts
  extends Pick<KitChangeComponents, "withAuthority">,
    Pick<MeshSourceComponents, "signedRecords">,
    Pick<NamesakeComponents, "isNameSigned">,
    Pick<RecoveryComponents, "recoverAdmin">,
    Pick<ScheduleComponents, "meshSync"> {
  readonly trust: Pick<Trust, "view">;
  /** The backup parts of all features. Not called before the peer starts. */
  readonly parts: () => readonly BackupPart[];
  /** Calls through the gateway, so that each change of a restore is authorized and audited. */
  readonly auditedCalls: PartRestoreRequest["calls"];
  /** Changes those of users' edits of a node that would hide a lost node's name and labels. */
  readonly makeWayFor: (node: NodeId, lost: SavedNode, call: CallContext) => Promise<void>;
  /** Signs a node's labels as the calling user. */
  readonly confirmLabels: (node: NodeId, labels: Labels, call: CallContext) => Promise<void>;
  readonly keptCopy: KeptCopy;
  readonly pins: PinRestores;
  readonly clusterToBackUp: ClusterSource["inTurn"];
  readonly k3s: K3sSnapshots;
  readonly trial: RestoreTrial;
  readonly signer: NodeSigner;
  readonly succession: Succession;
  readonly unattended: UnattendedRestore;
}

export interface BackupsOptions {
  /** The version of this peer, which backups record. */
  readonly version: string;
  /** A directory in memory that only root and the peer can write to. */
  readonly runtimeDirectory?: string | undefined;
}

/** The stateful objects that the feature consists of. */
export interface BackupModules {
  readonly approvals: Approvals;
  readonly clusters: ClusterBackups;
  readonly deleted: DeletedBackups;
  readonly directory: Directory;
  readonly finisher: RestoreFinisher;
  readonly restore: LazyService<MeshRestore>;
  readonly unrestored: BackupPart;
  readonly kit: EmergencyKit;
  readonly source: MeshSource;
  readonly lostNodes: LostNodes;
  readonly unsigned: UnsignedLostNodes;
  readonly maker: BackupMaker;
  readonly schedule: Schedule;
  readonly successors: Successors;
  readonly targets: Targets;
  readonly targetStore: TargetStore;
  readonly maintenance: BackupMaintenance;
}

/** Creates and connects the modules. Starts nothing. */
export function createModules(
  context: FeatureContext<typeof manifest>,
  ports: BackupsPorts,
  options: BackupsOptions,
): BackupModules {
  const { boardOf, documents, nodes, paths } = context;
  const { signer, trust } = ports;
  const kit = new EmergencyKit({ mesh: documents.mesh, own: documents.own, trust, now: context.now });
  const lost = lostNodeModules(context, ports);
  const shared = {
    ...context,
    ...ports,
    nodeClock: context.trust.clock,
    mesh: documents.mesh,
    own: documents.own,
    documentOf: (node: NodeId) => documents.node(node),
    nodes: { ...nodes, memoryBytesOf: (node: NodeId) => boardOf(node)?.memoryBytes },
    source: new MeshSource({
      ...ports,
      collectSecrets: (saved) => collectSecrets({ ...context, parts: ports.parts }, saved),
      timeZone: context.timeZone,
      complete: (content) => withLostNodes(content, lost.lostNodes),
    }),
    sign: (bytes: Uint8Array) => signer.sign(bytes),
    accessDigest: () => accessDigest({ ...ports, kit }),
  };
  const verify: NodeSigner["verify"] = (node, bytes, signature) => signer.verify(node, bytes, signature);
  /** Whether a node is or was a member of this mesh, or of the one that it was restored from. */
  const wasMember = (node: NodeId): boolean =>
    trust.view.members.has(node) ||
    trust.view.revocations.has(node) ||
    (documents.mesh.collection(restorationCollection).get(MESH)?.nodes ?? []).includes(node);

  const deleted = new DeletedBackups({ ...shared, trust: context.trust, verify });
  const directory = new Directory({ ...shared, deleted });
  const schedule = new Schedule({ ...context, meshSync: ports.meshSync });
  const { signedRestore, ...restoring } = restoreModules(context, ports, { directory, ...lost });
  const finisher = new RestoreFinisher({
    ...shared,
    signedRestore,
    successors: restoring.successors.log,
    ...lost,
    schedule,
    adopt: (source, options) => adoptRestoreSource(shared, source, options),
    onKeysReplaced: (by) => context.events.emit("backup.keys.replaced", { node: nodes.self, data: { by } }),
  });
  const maker = new BackupMaker(
    { ...shared, kit, schedule, onTrialEnded: () => maintenance.checkSoon() },
    options,
  );
  const targetStore = new TargetStore(context);
  const targets = new Targets({
    ...shared,
    openTarget,
    store: targetStore,
    onCopyFailed: (target, problem, node) =>
      context.events.emit("backup.copy.failed", { node, data: { target, problem } }),
  });
  const clusters = createClusterBackups(
    {
      ...shared,
      deleted,
      directory,
      kit,
      clusters: clusterSource(ports.clusterToBackUp, ports.k3s),
      isGenuine: (node, bytes, signature) => wasMember(node) && verify(node, bytes, signature),
    },
    { ...options, clusterDataPath: paths.clusterData },
  );
  const modules = { deleted, directory, kit, maker, schedule, targets };
  const maintenance: BackupMaintenance = new BackupMaintenance({
    ...shared,
    ...modules,
    clusters: clusters.clusterDirectory,
    restoreSource: () => unfinishedRestore(documents.mesh)?.source.sha256,
    isScheduleUnreadable: () => schedule.file.isUnreadable,
    remindOfKit: () =>
      remindOfKit({
        ...shared,
        kit,
        onReminder: (message) =>
          context.events.emit("backup.kit.reminder", { node: nodes.self, data: { message } }),
      }),
    onBackupFailed: (problem) =>
      context.events.emit("backup.creation.failed", { node: nodes.self, data: { problem } }),
  });
  return {
    ...modules,
    ...restoring,
    approvals: new Approvals({ ...context, store: targetStore }),
    targetStore,
    source: shared.source,
    clusters,
    finisher,
    ...lost,
    maintenance,
  };
}

function lostNodeModules(
  context: FeatureContext<typeof manifest>,
  ports: BackupsPorts,
): Pick<BackupModules, "lostNodes" | "unsigned"> {
  const { mesh, own } = context.documents;
  const unsigned = new UnsignedLostNodes({ ...context, ...ports });
  return { unsigned, lostNodes: new LostNodes({ ...context, ...ports, mesh, own, unsigned }) };
}

function restoreModules(
  context: FeatureContext<typeof manifest>,
  ports: BackupsPorts,
  modules: Pick<BackupModules, "directory" | "lostNodes">,
): Pick<BackupModules, "restore" | "successors" | "unrestored"> & {
  readonly signedRestore: RestoreFinisherComponents["signedRestore"];
} {
  const {
    documents: { mesh },
    nodes,
    state,
    trust,
  } = context;
  const isGenuine = (source: RestoreProgress["source"]): boolean =>
    isSigned("restore source", source, trust.view.authority);
  const successors = createSuccessors(context);
  const components = { ...context, ...ports, ...modules, isGenuine, mesh, successors };
  const restore = new LazyService("restore", async () => {
    const module = await import("./restoring/mesh-restore.ts");
    return new module.MeshRestore({ ...components, meshId: trust.view.meshId });
  });
  const hasShare = (): boolean =>
    state.exists("restoreContent") ||
    mesh.collection(restoreProgressCollection).get(MESH)?.coordinator === nodes.self;
  return {
    restore,
    successors,
    unrestored: unrestoredPart(components),
    async signedRestore() {
      const { report } = ports.trial;
      if (report === undefined) return hasShare() ? restore.load() : undefined;
      const { trialRestore } = await import("./trial/trial-restore.ts");
      return trialRestore({ ...ports, ...context, ...modules }, report);
    },
  };
}
