import { withKube } from "@pi-controller/kube";
import type { ClusterRecord, KubeNodeRecord } from "../records.ts";
import type { UpkeepComponents } from "./components.ts";
import { describeStray, expelStrays, type StrayNode } from "./stray-nodes.ts";

const EXPEL_WITHIN_MS = 30_000;
/** A node's drift has room for 20 problems in all. */
const MAX_REPORTED = 5;

/**
 * Has a server remove the cluster's former members, and reports what it cannot correct.
 *
 * @param options.isChanging whether an operation is running, which may be adding a removed node again
 */
export async function followMembers(
  components: UpkeepComponents,
  cluster: ClusterRecord,
  { isChanging, signal }: { readonly isChanging: boolean; readonly signal: AbortSignal },
): Promise<void> {
  const { directory, host, nodes, own, reportDrift } = components;
  const servers = directory.serversOf(cluster);
  const isReporter = directory.nodesOf(cluster).find(({ isAlive }) => isAlive)?.record.node === nodes.self;
  const report = (problems: readonly string[]): void => {
    // An operation explains new problems, but does not end old ones.
    if (isChanging && problems.length > 0) return;
    reportDrift("members", isReporter ? problems.slice(0, MAX_REPORTED) : []);
  };
  if (own.get()?.role !== "server") {
    const advice = `restore its backup with pictl clusters restore ${cluster.id}, or delete it`;
    return report(servers.length === 0 ? [`The cluster has no server left: ${advice}`] : []);
  }
  const shouldGo = ({ kind }: StrayNode): boolean =>
    kind === "revoked" || (kind === "removed" && !isChanging);
  const left = await withKube(host, (kube) =>
    expelStrays(components, kube, { cluster, shouldGo, signal, withinMs: EXPEL_WITHIN_MS }),
  );
  report(left.map((stray) => describeStray(stray, cluster.id)));
}

/** Keeps a server running whose token rotation was interrupted, and reports that the old token may still work. */
export async function followRotation(
  { host, reportDrift }: UpkeepComponents,
  { cluster, isRotatingTokens = false, recovery }: KubeNodeRecord,
  isChanging: boolean,
): Promise<void> {
  const problem = `Its tokens were not fully replaced, so it makes no backups: run pictl clusters rotate-tokens ${cluster.id} again`;
  if (!isRotatingTokens) return reportDrift("tokens", []);
  if (!isChanging) reportDrift("tokens", [problem]);
  // A server that a recovery has stopped must not start with its old members.
  if (recovery !== undefined) return;
  await (await import("../tokens/rotation.ts")).retryRefusedToken(host);
}
