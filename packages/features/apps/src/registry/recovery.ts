// Brings apps back from their own backups, when a mesh is restored or a node is replaced.

import type { Difference, PartComparison, PartRestoreRequest } from "@pi-controller/feature/backup";
import { errorCode } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import { backupsIn, type ListedBackup, repositoriesOf } from "../backup/listed-backups.ts";
import { passwordAmong } from "../backup/passwords.ts";
import { policyInEffect } from "../backup/place.ts";
import type { AppsComponents } from "../components.ts";
import { restoreApp } from "../contract/index.ts";
import { adoptBackups, adoptSavedBackups } from "../node-procedures.ts";
import { type AppRecord, copyOn, type RepositoryReport } from "../records.ts";
import type { SavedApp } from "./saved-app.ts";

type Components = Pick<AppsComponents, "documents" | "nodes" | "ports" | "registry">;

type Source = Omit<z.input<typeof restoreApp.input>, "name">;
/** What to restore from, or how to find that out; or else why the owner has to act. */
type Plan = Source | (() => Promise<Source>) | string;
type Instance = SavedApp & { readonly isOneOfSeveral?: boolean };
type Orphan = Omit<z.input<typeof adoptSavedBackups.input>, "node">;

const NO_BACKUPS = "It had no backups. Deploy its Compose file again";
const RUNS_ALREADY = "The new node runs this app already, and a restore would replace its data";
const NO_LABELS =
  "The app no longer has labels. Deploy it with --labels, and then restore this node's backup with --backup ID";

export function compareApps(
  components: Components,
  saved: readonly SavedApp[],
  request: PartRestoreRequest,
): PartComparison {
  const differences = saved.flatMap((app) =>
    instancesOf(app, request).flatMap((instance): Difference[] => {
      const plan = planFor(components, instance, request);
      if (plan === undefined) return [];
      const nodes = instance.nodes.join(", ");
      const name = instance.isOneOfSeveral === true ? `${app.name} on ${nodes}` : app.name;
      const change = `Run it on ${nodes}`;
      if (typeof plan === "string") return [{ name, change, problem: plan }];
      const caveat = app.isStopped ? ", although it was stopped" : undefined;
      const apply = async () => {
        const source = typeof plan === "function" ? await plan() : plan;
        return request.calls.call(restoreApp, { name: app.name, ...source }, request.context);
      };
      return [{ name, change, caveat, operationSubject: app.name, apply }];
    }),
  );
  return { names: saved.map(({ name }) => name), differences };
}

/** Each instance has data of its own. Without the ids of their nodes, nothing tells their backups apart. */
function instancesOf(app: SavedApp, { occasion }: PartRestoreRequest): Instance[] {
  const { backup, nodeIds, nodes } = app;
  if (occasion !== "restore" || backup === null || nodeIds.length < 2) return [app];
  const instances = nodeIds.map((id, index) => ({
    ...app,
    nodeIds: [id],
    nodes: [nodes[index] ?? id],
    isOneOfSeveral: true,
  }));
  // Guests come first, because restoring the only instance that a record names drops its labels.
  return instances.toSorted((one, other) => Number(isGuest(other)) - Number(isGuest(one)));
}

/** @param instance of one node */
function isGuest({ guestIds = [], nodeIds }: Instance): boolean {
  return nodeIds.some((id) => guestIds.includes(id));
}

/** Whether an instance of a known app has yet to come to the new node, and what prevents that. */
function verdictOn(
  { registry }: Components,
  { app, record }: { readonly app: Instance; readonly record: AppRecord },
  node: NodeId | undefined,
): { readonly isMissing: boolean; readonly problem?: string | undefined } {
  const [oldNode = ""] = app.nodeIds;
  const isOnNewNode = (each: AppRecord) => node !== undefined && copyOn(each, node) !== undefined;
  const isMissing = isGuest(app) ? !isOnNewNode(record) : copyOn(record, oldNode) !== undefined;
  if (node === oldNode || !isMissing) return { isMissing: false };
  if (isOnNewNode(registry.withGuests(record))) return { isMissing, problem: RUNS_ALREADY };
  return { isMissing, problem: isGuest(app) && record.labels === null ? NO_LABELS : undefined };
}

/** @returns undefined if nothing is missing */
function planFor(components: Components, app: Instance, request: PartRestoreRequest): Plan | undefined {
  const record = components.registry.get(app.name);
  if (record === undefined || record.state === "deleted") return planForMissingApp(components, app, request);
  if (app.isOneOfSeveral !== true) return planForReplacedNode(components, { app, record }, request);
  // The restore of one instance has brought back the record, which still names the lost nodes of the others.
  const [oldNode = ""] = app.nodeIds;
  const node = request.successorOf(oldNode, app.nodes[0]);
  const { isMissing, problem } = verdictOn(components, { app, record }, node);
  return isMissing ? (problem ?? planForMissingApp(components, app, request)) : undefined;
}

function planForMissingApp(components: Components, app: Instance, request: PartRestoreRequest): Plan {
  const { calls, context, kitKey: key, occasion, successorOf } = request;
  const { backup, isOneOfSeveral = false, name, nodeIds, nodes } = app;
  const [nodeName = ""] = nodes;
  if (backup === null) return NO_BACKUPS;
  const { keeper, target } = backup;
  const place = target === null ? `on ${keeper}` : "in a backup target";
  const command = `pictl apps restore ${name} NODE ${target === null ? `--keeper ${keeper}` : `--target ${target}`} ${keyFlag(components)}`;
  // A restore would replace newer data that the machine still has, as after the mesh's keys were replaced.
  if (occasion !== "restore")
    return `If its machine still has the data, deploy its Compose file there again. Otherwise use its own backups, ${place}: ${command}`;
  if (request.suspects?.includes(name) === true)
    return `Its signature was not trusted. If the app is yours: ${command}`;
  // Any member can claim to have the target, so the key goes only to the machine that the admin has chosen.
  const newKeeper = successorOf(keeper, keeper);
  const onlyOnCard = `Its backups were only on the card of ${keeper}. If that card still works, add it to the mesh and run: ${command}. Otherwise deploy the app again`;
  // The app's own card is either dead, or has newer data than any backup.
  if (target === null && (newKeeper === undefined || (keeper === nodeName && !isOneOfSeveral)))
    return onlyOnCard;
  if (nodes.length > 1)
    return `Each of its instances had data of its own. Restore them one at a time, with --backup ID: ${command}`;
  const oldNode = nodeIds[0] ?? nodeName;
  const node = successorOf(oldNode, nodeName);
  if (node === undefined) return `${nodeName} is no longer in the mesh. To use another node: ${command}`;
  if (newKeeper === undefined)
    return `${keeper}, which kept its backups, is no longer in the mesh. If another node has the target: ${command}`;
  if (key === undefined) return "Its backups need the emergency kit: continue, and give the kit";
  const source = { node, target: target ?? undefined, keeper: newKeeper, key };
  if (target !== null && !isOneOfSeveral) return source;
  return async () => {
    const { repositories } = await calls
      .call(adoptBackups, { node: newKeeper, name, target, key }, context)
      .catch((error: unknown) => {
        throw target === null && errorCode(error) === "NOT_FOUND" ? refused(onlyOnCard) : error;
      });
    if (!isOneOfSeveral) return source;
    const newest = backupsIn(repositories).find((each) => each.node === oldNode);
    if (newest === undefined)
      throw refused(`Its instance on ${nodeName} has no backup. Deploy the app there again`);
    if (newest.lastGood !== undefined) throw refused(chooseBackup(newest, command));
    return { ...source, backup: newest.id };
  };
}

/** @returns undefined unless the app still has an instance on a node that another one replaces */
function planForReplacedNode(
  components: Components,
  { app, record }: { readonly app: SavedApp; readonly record: AppRecord },
  request: PartRestoreRequest,
): Plan | undefined {
  const oldNode = app.nodeIds[0];
  if (request.occasion !== "replacement" || oldNode === undefined) return undefined;
  const node = request.successorOf(oldNode, app.nodes[0]);
  const { isMissing, problem } = verdictOn(components, { app, record }, node);
  if (node === undefined || !isMissing) return undefined;
  if (problem !== undefined) return problem;
  if (request.suspects?.includes(app.name) === true)
    return "Its signature is no longer trusted. Delete it, or renew its signature if it is yours";
  const replacement = { record, oldNode, node };
  const listed = repositoriesOf(components, app.name);
  const orphans = orphanedRepositories(app, listed, request);
  if (orphans.length === 0) return planFromBackups(components, replacement, listed);
  return async () => {
    const adopted = await adoptAll(node, orphans, request);
    const plan = planFromBackups(components, replacement, [...listed, ...adopted]);
    if (typeof plan === "string") throw refused(plan);
    return plan;
  };
}

/** The saved repositories that no member keeps any more, and whose passwords are among the opened secrets. */
function orphanedRepositories(
  { name, repositories = [] }: SavedApp,
  listed: readonly RepositoryReport[],
  { secrets = [] }: PartRestoreRequest,
): Orphan[] {
  return repositories.flatMap(({ id, passwordDigest, target }) => {
    const password = passwordAmong(secrets, { id, passwordDigest, target });
    if (password === undefined || listed.some((each) => each.id === id)) return [];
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
  const { instances, labels, name } = record;
  const policy = policyInEffect(components, record);
  const command = `pictl apps restore ${name} ${components.nodes.nameOf(node)}`;
  // Each of several instances has data of its own, and with labels there may be more than the record names.
  const isOnlyOne = instances.length === 1 && labels === null;
  const newest = backupsIn(repositories).find((each) => isOnlyOne || each.node === oldNode);
  if (newest?.lastGood !== undefined) return chooseBackup(newest, command);
  if (newest !== undefined) return { node, backup: newest.id };
  if (policy === null) return NO_BACKUPS;
  return policy.target === null
    ? "No node has a backup of it. Deploy its Compose file again"
    : `Its backups in the target need ${components.ports.backups.hasKit() ? "the emergency kit" : "your password"}: ${command} --target ${policy.target} ${keyFlag(components)}`;
}

function chooseBackup({ id, lastGood }: ListedBackup, command: string): string {
  return `Some data had vanished before its newest backup, ${id}. Restore that one, or the last that has the data: ${command} --backup ${lastGood}`;
}

const keyFlag = ({ ports }: Components): string => (ports.backups.hasKit() ? "--kit FILE" : "--password");
const refused = (message: string): MeshError => new MeshError("FAILED_PRECONDITION", message);
