import { readFile } from "node:fs/promises";
import type { FeatureContext } from "@pi-controller/feature";
import { restorableParts } from "@pi-controller/feature/backup";
import { type CallContext, type Implementation, implement } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as contract from "./contract/index.ts";
import type { KitChangeComponents } from "./kit/changes.ts";
import { takeOverLostNode } from "./lost-nodes.ts";
import { problemOf } from "./maintenance-rules.ts";
import type { manifest } from "./manifest.ts";
import type { BackupModules, BackupsOptions, BackupsPorts } from "./modules.ts";
import {
  MESH,
  restorationCollection,
  restoreProgressCollection,
  takeoversCollection,
  unfinishedRestore,
} from "./records.ts";
import type { Rekeying, RekeyingComponents } from "./rekeying/rekeying.ts";
import { hasMovedAs } from "./successors.ts";
import { targetProcedures } from "./targets/procedures.ts";
import { waitForRecord } from "./wait-for-record.ts";

const FETCH_TIMEOUT_MS = 30_000;

export interface BackupProceduresComponents
  extends BackupModules,
    Pick<
      BackupsPorts,
      "auditedCalls" | "isNameSigned" | "makeWayFor" | "parts" | "signer" | "trust" | "withAuthority"
    >,
    Pick<
      FeatureContext<typeof manifest>,
      "calls" | "clock" | "documents" | "events" | "membership" | "nodes" | "now"
    > {}

export function backupProcedures(components: BackupProceduresComponents): readonly Implementation[] {
  const { clock, directory, kit, maker, schedule } = components;
  return [
    implement(contract.listBackups, (_, { tell }) => {
      tell?.({ revision: schedule.store.revisionOf() });
      return listBackups(components);
    }),
    implement(contract.createBackup, async (_, { beginChange, requester }) => {
      // A kit that was just made on another node should open this backup.
      await waitForRecord(clock, () => kit.current());
      const { id } = await maker.make(requester.userName, { beginChange });
      return directory.viewOf(directory.get(id), await kit.current());
    }),
    implement(contract.downloadBackup, async ({ id }, { timeoutMs }) => {
      const signal = AbortSignal.timeout(Math.min(Math.ceil(timeoutMs), FETCH_TIMEOUT_MS));
      return readFile(await directory.pathOf(id, signal), "utf8");
    }),
    implement(contract.deleteBackup, ({ id }, context) => deleteBackup(components, id, context)),
    implement(contract.restoreBackupPart, async (request, context) =>
      (await import("./restore-part.ts")).restorePart(components, request, context),
    ),
    ...kitProcedures(components),
    ...restoreProcedures(components),
    ...targetProcedures(components),
  ];
}

function restoreProcedures(components: BackupProceduresComponents): readonly Implementation[] {
  const { clock, documents, lostNodes, restore } = components;
  const continueRestore = async (call: CallContext): Promise<void> => {
    if (unfinishedRestore(documents.mesh) !== undefined) (await restore.load()).continueWithoutSecrets(call);
  };
  return [
    implement(contract.getRestore, async (_, call) => (await restore.load()).status(call)),
    implement(contract.continueRestore, async (secrets, call) =>
      (await restore.load()).continue(secrets, call),
    ),
    implement(contract.dismissRestore, async (_, call) => (await restore.load()).dismiss(call)),
    implement(contract.replaceLostNode, async (request, call) => {
      const result = await replaceNode(components, request, call);
      await continueRestore(call);
      return result;
    }),
    implement(takeOverLostNode, async ({ lostNode }, { correlationId }) => {
      await waitForRecord(clock, () => lostNodes.all().find(({ name }) => name === lostNode));
      return lostNodes.replaceWithSelf(lostNode, correlationId);
    }),
    implement(contract.forgetLostNode, async ({ lostNode }, call) => {
      await lostNodes.forget(lostNode);
      await continueRestore(call);
    }),
  ];
}

/** @throws MeshError NOT_FOUND if it was replaced already; FAILED_PRECONDITION if the machine has replaced another node; as `LostNodes.replaceWithSelf` */
export async function replaceNode(
  components: BackupProceduresComponents,
  request: { readonly lostNode: string; readonly node: NodeId },
  call: CallContext,
): Promise<contract.ReplacementResult> {
  const { calls, documents, lostNodes, makeWayFor, nodes, successors } = components;
  const { lostNode, node } = request;
  const lost = lostNodes.all().find(({ name }) => name === lostNode);
  const successor =
    successors.find(lostNode)?.spec.node ??
    nodes.all().find((each) => hasMovedAs(components.trust, each, lostNode));
  if (lost === undefined && successor !== undefined) {
    const message = `Lost node ${lostNode} was replaced already, by ${nodes.nameOf(successor)} (${successor})`;
    throw new MeshError("NOT_FOUND", message);
  }
  // A node that has moved to new keys has a takeover, but no choice.
  const takeovers = documents.node(node).collection(takeoversCollection);
  const hasOtherPlace =
    successors.all().some(({ spec }) => spec.node === node && spec.name !== lostNode) ||
    (lost !== undefined && takeovers.get(lost.id) === undefined && takeovers.all().length > 0);
  if (hasOtherPlace) {
    const message = `${nodes.nameOf(node)} has already taken the place of another lost node. Add a Pi for ${lostNode}, and choose that one`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
  // A machine has taken over without a signed choice if the request for that was interrupted, or came before choices were signed.
  const lacksOnlyChoice =
    unfinishedRestore(documents.mesh) !== undefined &&
    successor === undefined &&
    nodes.nameOf(node) === lostNode;
  // It is signed first, so that nothing changes for a login that cannot sign.
  const choice = await successors.prepare({ name: lostNode, node }, call);
  if (lost !== undefined) await makeWayFor(node, lost, call);
  const result =
    lost === undefined && lacksOnlyChoice
      ? { reservations: 0, problems: [] }
      : await calls.call(takeOverLostNode, request, call).catch(async (error: unknown) => {
          // A slow machine still takes over, and the lost node is then no longer listed.
          if (error instanceof MeshError && error.code === "DEADLINE_EXCEEDED")
            await successors.log.publish(choice);
          throw error;
        });
  await successors.log.publish(choice);
  // Templates follow signed labels, and must not start outputs before the lost node's devices and stops are back.
  if (lost !== undefined && result.problems.length === 0) await lostNodes.signLabels(lost, node, call);
  return result;
}

function kitProcedures(components: BackupProceduresComponents): readonly Implementation[] {
  const { documents, events, kit, nodes } = components;
  const load = () => import("./kit/changes.ts");
  const changes: KitChangeComponents = {
    ...components,
    mesh: documents.mesh,
    onKitConfirmed: (message) => events.emit("backup.kit.confirmed", { node: nodes.self, data: { message } }),
  };
  return [
    implement(contract.createKit, async (request, context) =>
      (await load()).createKit(changes, request, context),
    ),
    implement(contract.confirmKit, async (request, context) => {
      await (await load()).confirmKit(changes, request, context);
      return kit.status();
    }),
  ];
}

export function rekeyingProcedures(
  components: RekeyingComponents,
  options: BackupsOptions,
): readonly Implementation[] {
  let loading: Promise<Rekeying> | undefined;
  const load = () =>
    (loading ??= import("./rekeying/rekeying.ts").then(({ Rekeying }) => new Rekeying(components, options)));
  return [
    implement(contract.planRekeying, async (_, context) => (await load()).plan(context)),
    implement(contract.startRekeying, async (request, context) => (await load()).start(request, context)),
    implement(contract.getRekeying, async () => (await load()).status()),
    implement(contract.finishRekeying, async ({ password }, context) =>
      (await load()).finish(password, context),
    ),
    implement(contract.dismissRekeying, async () => (await load()).dismiss()),
  ];
}

async function listBackups(components: BackupProceduresComponents): Promise<contract.BackupList> {
  const { directory, documents, lostNodes, now, parts } = components;
  const { clusterDirectory } = components.clusters;
  const kit = await components.kit.current();
  const schedule = components.schedule.current();
  const backups = directory.all();
  const clusters = clusterDirectory.all();
  components.targets.noteViewer();
  const targets = [...components.targets.all()];
  return {
    items: backups.map((record) => directory.viewOf(record, kit)),
    clusters: clusters.map((record) => clusterDirectory.viewOf(record, kit)),
    kit: kit ?? null,
    kitStatus: components.kit.status(),
    schedule,
    problem:
      problemOf(backups, schedule, { nowMs: now(), clusters, targets }) ??
      components.targets.removalProblem(),
    targets,
    lostNodes: lostNodes.all().map((record) => contract.lostNodeSchema.parse(record)),
    restoredFrom: documents.mesh.collection(restorationCollection).get(MESH) ?? null,
    ...(hasRestoreStatus(components) && { hasRestoreStatus: true }),
    parts: restorableParts(parts()).map(({ description, name, needsPassword }) => ({
      name,
      description,
      ...(needsPassword === true && { needsPassword }),
    })),
  };
}

function hasRestoreStatus({ documents, restore }: BackupProceduresComponents): boolean {
  return (
    restore.loaded?.isListed ?? documents.mesh.collection(restoreProgressCollection).get(MESH) !== undefined
  );
}

/** Deletes a backup of the mesh together with its clusters' files, or the file of one cluster alone. */
async function deleteBackup(
  { clusters, deleted, directory, maintenance }: BackupModules,
  id: string,
  context: CallContext,
): Promise<void> {
  const clusterBackups = clusters.clusterDirectory
    .all()
    .filter((each) => each.id === id || each.backup === id);
  const isClusterBackup = clusterBackups.some((each) => each.id === id);
  const files = [
    ...(isClusterBackup ? [] : [directory.get(id)]),
    ...clusterBackups.flatMap(({ file }) => file ?? []),
  ].map(({ bytes, sha256 }) => ({ bytes, sha256 }));
  await deleted.delete({ id, files }, context);
  maintenance.checkSoon();
}
