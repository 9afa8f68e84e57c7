import { readFile } from "node:fs/promises";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import { type CallContext, implement } from "@pi-controller/procedures";
import type { Access, NodeId } from "@pi-controller/schema";
import { arriving } from "./arriving.ts";
import { backupNews } from "./backup-news.ts";
import type { ClusterRestores, ClusterRestoresComponents } from "./clusters/cluster-restores.ts";
import { clusterSource } from "./clusters/cluster-source.ts";
import { type ClusterBackupsOptions, createClusterBackups } from "./clusters/create-cluster-backups.ts";
import {
  addBackupTarget,
  type BackupList,
  createBackup,
  createKit,
  deleteBackup,
  downloadBackup,
  forgetLostNode,
  listBackups,
  removeBackupTarget,
  replaceLostNode,
  restoreBackupPart,
  scheduleBackups,
} from "./contract/index.ts";
import { DeletedBackups } from "./deleted-backups.ts";
import { Directory } from "./directory.ts";
import { EmergencyKit } from "./emergency-kit.ts";
import { LostNodes } from "./lost-nodes.ts";
import { MakeBackups } from "./make-backups.ts";
import type {
  BackupAuthority,
  BackupEvents,
  ClusterSource,
  MeshParts,
  MeshSource,
  Places,
  RestoreTrial,
} from "./ports.ts";
import { MESH, restorationCollection } from "./records.ts";
import { restorePart } from "./restore-part.ts";
import { TakeRestored, type TakeRestoredComponents } from "./restored.ts";
import { Schedule, type ScheduleComponents } from "./schedule.ts";
import type { Vault } from "./sealed-map.ts";
import { TargetSecrets, Targets } from "./targets/targets.ts";
import { Upkeep } from "./upkeep.ts";
import { problemOf } from "./upkeep-rules.ts";

const FETCH_WITHIN_MS = 30_000;
const MAY_UPDATE: Access = { verb: "update", resource: "backups" };
const MAY_DELETE: Access = { verb: "delete", resource: "backups" };

/** What backups need of the rest of the peer, all of which they save. */
export interface BackupsPorts
  extends Pick<TakeRestoredComponents, "putBack">,
    Pick<ScheduleComponents, "meshSync"> {
  readonly source: MeshSource;
  readonly parts: MeshParts;
  readonly clusters: Pick<ClusterSource, "inTurn">;
  readonly places: Places;
  readonly trial: RestoreTrial;
  readonly authority: BackupAuthority;
  readonly events: BackupEvents;
  /** By this node's own key. */
  readonly sign: (bytes: Uint8Array) => Uint8Array;
  /** Whether a node has signed something in that way. */
  readonly verify: (node: NodeId, bytes: Uint8Array, signature: Uint8Array) => boolean;
  /** Whether a node is a member of this mesh, or was one. */
  readonly wasMember: (node: NodeId) => boolean;
  readonly vault: Vault;
}

export interface BackupsOptions extends ClusterBackupsOptions {
  /** Where a node finds what is left to be taken over of a backup: see `writeRestored`. */
  readonly restoredPath: string;
  /** Where a node keeps what it needs to write to its targets. */
  readonly targetsPath: string;
  /** Where a node keeps the schedule that it has accepted. */
  readonly schedulePath: string;
}

export interface BackupsFeature extends Feature {
  /** For clusters that are restored. */
  readonly clusters: ClusterRestores;
  /** Whether a file is a backup that is kept. */
  isBackup(sha256: string): boolean;
}

/** Backups of the mesh, each proved by a trial, and what is left to do after a restore. */
export function backupsFeature(
  context: FeatureContext,
  ports: BackupsPorts,
  options: BackupsOptions,
): BackupsFeature {
  const { boardOf, clock, documents, host, nodes, now, signatures } = context;
  const components = {
    ...context,
    ...ports,
    nodes: { ...nodes, memoryBytesOf: (node: NodeId) => boardOf(node)?.memoryBytes },
    clusters: clusterSource(ports.clusters, host),
    isSigned: signatures.accepted(MAY_DELETE),
    wasSigned: signatures.former(MAY_DELETE),
  };
  const { mesh, own } = documents;
  const documentOf = (node: NodeId) => documents.node(node);
  const deleted = new DeletedBackups({ ...components, documentOf, mesh, own });
  const directory = new Directory({ ...components, deleted, documentOf });
  const kit = new EmergencyKit({ ...components, mesh, own });
  const schedule = new Schedule(
    { ...components, isSigned: signatures.current(MAY_UPDATE) },
    { path: options.schedulePath },
  );
  const lostNodes = new LostNodes({ ...components, mesh });
  const maker = new MakeBackups(
    { ...components, own, kit, schedule, onTried: () => upkeep.checkSoon() },
    options,
  );
  const secrets = new TargetSecrets(components, { path: options.targetsPath });
  const targets = new Targets({ ...components, own, documentOf, secrets });
  const isGenuine: ClusterRestoresComponents["isGenuine"] = (node, signed, signature) => {
    const former = mesh.collection(restorationCollection).get(MESH)?.nodes ?? [];
    return (
      (components.wasMember(node) || former.includes(node)) && components.verify(node, signed, signature)
    );
  };
  const clusters = createClusterBackups(
    { ...components, deleted, directory, documentOf, isGenuine, kit, own },
    options,
  );
  const { clusterDirectory, restores } = clusters;
  const upkeep: Upkeep = new Upkeep({
    ...{ ...components, own, deleted, directory, kit, maker, schedule, targets },
    clusters: clusterDirectory,
  });
  const onNews = () => {
    upkeep.checkSoon();
    clusters.checkSoon();
  };
  const remove = async (id: string, context: CallContext) => {
    const ofClusters = clusterDirectory.all().filter((each) => each.id === id || each.backup === id);
    // Of the mesh, or of one cluster alone.
    const files = [
      ...(ofClusters.some((each) => each.id === id) ? [] : [directory.get(id)]),
      ...ofClusters.flatMap(({ file }) => file ?? []),
    ].map(({ bytes, sha256 }) => ({ bytes, sha256 }));
    await deleted.delete({ id, files }, context);
    upkeep.checkSoon();
  };
  const list = async (): Promise<BackupList> => {
    const present = await kit.current();
    const all = directory.all();
    const savedClusters = clusterDirectory.all();
    targets.noteViewer();
    const places = targets.all();
    return {
      items: all.map((record) => directory.viewOf(record, present)),
      clusters: savedClusters.map((record) => clusterDirectory.viewOf(record, present)),
      kit: present ?? null,
      schedule: schedule.current(),
      problem: problemOf(all, schedule.current(), {
        hasKit: present !== undefined,
        nowMs: now(),
        clusters: savedClusters,
        targets: places,
      }),
      targets: [...places],
      lostNodes: [...lostNodes.all()],
      restoredFrom: mesh.collection(restorationCollection).get(MESH) ?? null,
    };
  };
  return {
    procedures: [
      implement(listBackups, list),
      implement(createBackup, async (_, { requester }) => {
        await arriving(clock, () => kit.current());
        const { id } = await maker.make(requester.userName);
        return directory.viewOf(directory.get(id), await kit.current());
      }),
      implement(downloadBackup, async ({ id }, { timeoutMs }) => {
        const signal = AbortSignal.timeout(Math.min(Math.ceil(timeoutMs), FETCH_WITHIN_MS));
        return readFile(await directory.pathOf(id, signal), "utf8");
      }),
      implement(deleteBackup, ({ id }, context) => remove(id, context)),
      implement(restoreBackupPart, (asked, context) =>
        restorePart({ ...components, directory }, asked, context),
      ),
      implement(createKit, ({ password }, context) => kit.create(password, context)),
      implement(scheduleBackups, (wanted, context) => schedule.set(wanted, context)),
      implement(replaceLostNode, async ({ lostNode }, { correlationId }) => {
        await arriving(clock, () => lostNodes.all().find(({ name }) => name === lostNode));
        return lostNodes.replaceWithSelf(lostNode, correlationId);
      }),
      implement(addBackupTarget, async (addition) => {
        const { node: _, ...settings } = addition;
        const added = await targets.add(settings);
        if ("hostKey" in added) return { hostKey: added.hostKey, target: null };
        upkeep.checkSoon();
        return { hostKey: null, target: targets.all().find(({ id }) => id === added.id) ?? null };
      }),
      implement(removeBackupTarget, ({ id }) => targets.remove(id)),
      implement(forgetLostNode, ({ lostNode }) => lostNodes.forget(lostNode)),
      ...restores.procedures,
    ],
    downloads: clusters.downloads,
    uploads: clusters.uploads,
    clusters: restores,
    services: [
      schedule,
      new TakeRestored({ ...components, mesh, lostNodes, schedule }, { path: options.restoredPath }),
      { name: "backup targets", start: () => secrets.load(), stop: async () => {} },
      { name: "backup trials", start: () => maker.start(), stop: () => maker.stop() },
      upkeep,
      clusters.service,
      backupNews({ ...components, onNews }),
    ],
    isBackup: (sha256) =>
      directory.all().some((record) => record.sha256 === sha256) ||
      clusterDirectory.all().some(({ file }) => file?.sha256 === sha256),
  };
}
