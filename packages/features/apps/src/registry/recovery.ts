// Brings apps back from their own backups, when a mesh is restored or a node is replaced.
import type { Difference, PartComparison, PartRestoreRequest } from "@pi-controller/feature/backup";
import { findSecret } from "@pi-controller/feature/escrow";
import { errorCode } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { backupsIn, repositoriesOf } from "../backup/listed-backups.ts";
import { passwordDigestOf } from "../backup/methods.ts";
import type { AppsComponents } from "../components.ts";
import { restoreApp } from "../contract/index.ts";
import { adoptSavedBackups } from "../node-procedures.ts";
import { type AppRecord, copyOn, type RepositoryReport } from "../records.ts";
import type { SavedApp } from "./saved-app.ts";

type Components = Pick<AppsComponents, "documents" | "nodes" | "registry">;

type Source = Omit<z.input<typeof restoreApp.input>, "name">;
/** What to restore from, or how to find that out; or else why the owner has to act. */
type Plan = Source | (() => Promise<Source>) | string;
type Orphan = Omit<z.input<typeof adoptSavedBackups.input>, "node">;

const NO_BACKUPS = "It had no backups. Deploy its Compose file again";

export function compareApps(
  components: Components,
  saved: readonly SavedApp[],
  request: PartRestoreRequest,
): PartComparison {
  const differences = saved.flatMap((app): Difference[] => {
    const { isStopped, name, nodes } = app;
    const record = components.registry.get(name);
    const plan =
      record === undefined || record.state === "deleted"
        ? planForMissingApp(app, request)
        : planForReplacedNode(components, { app, record }, request);
    if (plan === undefined) return [];
    const change = `Run it on ${nodes.join(", ")}`;
    if (typeof plan === "string") return [{ name, change, problem: plan }];
    const caveat = isStopped === true ? ", although it was stopped" : undefined;
    const apply = async () => {
      const source = typeof plan === "function" ? await plan() : plan;
      return request.calls.call(restoreApp, { name, ...source }, request.context);
    };
    return [{ name, change, caveat, operationSubject: name, apply }];
  });
  return { names: saved.map(({ name }) => name), differences };
}

function planForMissingApp(app: SavedApp, { kitKey, occasion, successorOf }: PartRestoreRequest): Plan {
  const { backup, name, nodeIds, nodes } = app;
  const [nodeName = ""] = nodes;
  if (backup === null) return NO_BACKUPS;
  const { keeper, target } = backup;
  const place = target === null ? `on ${keeper}` : "in a backup target";
  const command = `pictl apps restore ${name} ${target === null ? keeper : `NODE --target ${target}`} --kit FILE`;
  // A restore would replace newer data that the machine still has, as after the mesh's keys were replaced.
  if (occasion !== "restore")
    return `If its machine still has the data, deploy its Compose file there again. Otherwise use its own backups, ${place}: ${command}`;
  if (target === null)
    return `Its backups were only on the card of ${keeper}. If that card still works, add it to the mesh and run: ${command}. Otherwise deploy the app again`;
  if (nodes.length > 1)
    return `Each of its instances had data of its own. Restore one, and then deploy it to the other nodes: ${command}`;
  const node = successorOf(nodeIds?.[0] ?? nodeName, nodeName);
  if (node === undefined) return `${nodeName} is no longer in the mesh. To use another node: ${command}`;
  // Any member can claim to have the target, so the key goes only to the machine that the admin has chosen.
  const newKeeper = successorOf(keeper, keeper);
  if (newKeeper === undefined)
    return `${keeper}, which kept its backups, is no longer in the mesh. If another node has the target: ${command}`;
  if (kitKey === undefined) return "Its backups need the emergency kit: continue, and give the kit";
  return { node, target, keeper: newKeeper, key: kitKey };
}

/** @returns undefined unless the app still has an instance on a node that another one replaces */
function planForReplacedNode(
  components: Components,
  { app, record }: { readonly app: SavedApp; readonly record: AppRecord },
  request: PartRestoreRequest,
): Plan | undefined {
  const oldNode = app.nodeIds?.[0];
  if (request.occasion !== "replacement" || oldNode === undefined) return undefined;
  const node = request.successorOf(oldNode, app.nodes[0]);
  if (node === undefined || node === oldNode || copyOn(record, oldNode) === undefined) return undefined;
  if (copyOn(record, node) !== undefined)
    return "The new node runs this app already, and a restore would replace its data";
  if (request.suspects?.includes(app.name) === true)
    return "Its signature is no longer trusted. Delete it, or renew its signature if it is yours";
  const replacement = { record, oldNode, node };
  const listed = repositoriesOf(components, app.name);
  const orphans = orphanedRepositories(app, listed, request);
  if (orphans.length === 0) return planFromBackups(components, replacement, listed);
  return async () => {
    const adopted = await adoptAll(node, orphans, request);
    const plan = planFromBackups(components, replacement, [...listed, ...adopted]);
    if (typeof plan === "string") throw new MeshError("FAILED_PRECONDITION", plan);
    return plan;
  };
}

/** The saved repositories that no member keeps any more, and whose passwords the escrow has. */
function orphanedRepositories(
  { name, repositories = [] }: SavedApp,
  listed: readonly RepositoryReport[],
  { secrets }: PartRestoreRequest,
): Orphan[] {
  return repositories.flatMap(({ id, passwordDigest, target }) => {
    const digestOf = (candidate: string) => passwordDigestOf({ id, target }, candidate);
    const password = findSecret(secrets, passwordDigest, { schema: z.string(), digestOf });
    if (typeof password !== "string" || listed.some((each) => each.id === id)) return [];
    return [{ name, target, repository: id, password }];
  });
}

/**
 * Gives the passwords only to the new node, because any member can claim to have a target. Leaves out the repositories in
 * targets that the new node has not taken over.
 */
async function adoptAll(
  node: NodeId,
  orphans: readonly Orphan[],
  { calls, context }: PartRestoreRequest,
): Promise<RepositoryReport[]> {
  const adopted: RepositoryReport[] = [];
  for (const orphan of orphans) {
    try {
      adopted.push(await calls.call(adoptSavedBackups, { ...orphan, node }, context));
    } catch (error) {
      if (errorCode(error) !== "NOT_FOUND") throw error;
    }
  }
  return adopted;
}

function planFromBackups(
  components: Components,
  { node, oldNode, record }: { readonly node: NodeId; readonly oldNode: NodeId; readonly record: AppRecord },
  repositories: readonly RepositoryReport[],
): Source | string {
  const { backup: policy, instances, name } = record;
  const command = `pictl apps restore ${name} ${components.nodes.nameOf(node)}`;
  // Each of several instances has data of its own.
  const newest = backupsIn(repositories).find((each) => instances.length === 1 || each.node === oldNode);
  if (newest?.lastGood !== undefined)
    return `Some data had vanished before its newest backup, ${newest.id}. Restore that one, or the last that has the data: ${command} --backup ${newest.lastGood}`;
  if (newest !== undefined) return { node, backup: newest.id };
  if (policy === null) return NO_BACKUPS;
  return policy.target === null
    ? "No node has a backup of it. Deploy its Compose file again"
    : `Its backups in the target need the emergency kit: ${command} --target ${policy.target} --kit FILE`;
}
