// Chooses where an app's backups go.
import { type CallContext, expectMember, within } from "@pi-controller/procedures";
import { fieldError, type NodeId } from "@pi-controller/schema";
import type { AppsComponents } from "../components.ts";
import type { AppRequest, NodePlan } from "../contract/index.ts";
import { findBackupDisk, measureBackupSpace } from "../node-procedures.ts";
import { policyRisks } from "../problems/backup-risks.ts";
import { mountRisks } from "../problems/mount-risks.ts";
import type { AppRecord } from "../records.ts";

type Components = Pick<AppsComponents, "calls" | "clock" | "nodes" | "ports">;
type Policy = AppRecord["backup"];

const DEFAULTS = { everyHours: 24, keep: 14 };
const MAX_ASKED = 8;
const ASK_WITHIN_MS = 3_000;

/**
 * Combines a request with an app's policy. Unless the user names the keeper, one that would keep the backups beside the app's
 * only copy, or that has left the mesh, is replaced by the node with the most free space.
 *
 * @param current undefined for a new app
 * @param appNodes the nodes that are to run the app
 * @throws MeshError INVALID_ARGUMENT for an unknown target; NOT_FOUND for an unknown keeper
 */
export async function choosePolicy(
  components: Components,
  {
    appNodes,
    current,
    requested,
  }: { requested: AppRequest["backup"]; current: Policy | undefined; appNodes: readonly NodeId[] },
  call: CallContext,
): Promise<Policy> {
  const { nodes, ports } = components;
  if (requested === null || (requested === undefined && current === null)) return null;
  const schedule = {
    everyHours: requested?.everyHours ?? current?.everyHours ?? DEFAULTS.everyHours,
    keep: requested?.keep ?? current?.keep ?? DEFAULTS.keep,
  };
  const keptTarget = requested?.keeper === undefined ? (current?.target ?? null) : null;
  const target = requested?.target === undefined ? keptTarget : requested.target;
  const holder = target === null ? undefined : ports.backups.nodeOfTarget(target);
  if (holder !== undefined) return { ...schedule, keeper: holder, target };
  if (typeof requested?.target === "string")
    throw fieldError("Invalid backup", "backup.target", `there is no backup target ${requested.target}`);
  if (requested?.keeper !== undefined) {
    expectMember(nodes, requested.keeper);
    return { ...schedule, keeper: requested.keeper, target: null };
  }
  const kept = current?.target === null && nodes.all().includes(current.keeper) ? current.keeper : undefined;
  const isElsewhere = kept !== undefined && (appNodes.length > 1 || !appNodes.includes(kept));
  const keeper = isElsewhere ? kept : await findKeeper(components, appNodes, call);
  return { ...schedule, keeper: keeper ?? kept ?? appNodes[0] ?? nodes.self, target: null };
}

/** What users should know about a policy. */
export function policyRemarks(
  components: Pick<Components, "nodes" | "ports">,
  policy: Policy,
  appNodes: readonly NodeId[],
): string[] {
  if (policy === null) return ["The app is not backed up."];
  return policyRisks(components, policy, appNodes).map(({ message }) => message);
}

/** The same for a plan, which also knows the app's mounts. A node's own plan already names those that are left out. */
export async function plannedBackupRemarks(
  components: Components,
  policy: Policy,
  plans: readonly NodePlan[],
  call: CallContext,
): Promise<string[]> {
  const { calls, clock, nodes } = components;
  const remarks = policyRemarks(
    components,
    policy,
    plans.map(({ node }) => node),
  );
  if (policy === null) return remarks;
  const { keeper, target } = policy;
  for (const { mounts = [], node } of plans) {
    // A drive that is missing now is checked again with each backup.
    const backupDisk =
      node !== keeper || target === null
        ? null
        : await within(
            clock,
            ASK_WITHIN_MS,
            "Finding the disk",
            calls.call(findBackupDisk, { node, target }, call),
          ).catch(() => null);
    const risks = mountRisks(mounts, { backupDisk, nodeName: nodes.nameOf(node) });
    remarks.push(...risks.filter(({ kind }) => kind !== "left-out").map(({ message }) => message));
  }
  return remarks;
}

async function findKeeper(
  { calls, clock, nodes }: Components,
  appNodes: readonly NodeId[],
  call: CallContext,
): Promise<NodeId | undefined> {
  const others = nodes.all().filter((node) => nodes.isAlive(node) && !appNodes.includes(node));
  const answers = await Promise.all(
    others.slice(0, MAX_ASKED).map((node) =>
      within(clock, ASK_WITHIN_MS, "Asking for space", calls.call(measureBackupSpace, { node }, call)).then(
        ({ freeBytes }) => [{ node, freeBytes }],
        () => [],
      ),
    ),
  );
  return answers.flat().toSorted((one, other) => other.freeBytes - one.freeBytes)[0]?.node;
}
