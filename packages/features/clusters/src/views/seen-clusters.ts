import type { OperationView } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import type { ClusterDirectory } from "../cluster-directory.ts";
import { readKubeNodes } from "../node-procedures.ts";
import type { ClustersComponents } from "../ports.ts";
import type { ClusterRecord } from "../records.ts";
import type { SeenCluster } from "./cluster-view.ts";

interface SeenClustersComponents extends Pick<ClustersComponents, "calls" | "clock" | "logger"> {
  readonly directory: ClusterDirectory;
}

/**
 * @param operation the operation that is changing the cluster, if any
 * @param maxAgeMs how old a cached answer may be
 */
type See = (
  cluster: ClusterRecord,
  operation: OperationView | undefined,
  context: CallContext,
  maxAgeMs?: number,
) => Promise<SeenCluster>;

/** Every open page polls every few seconds. */
const FRESH_FOR_MS = 3_000;
const ASK_WITHIN_MS = 4_000;

/** Asks servers for their cluster's state on demand, so that a cluster that nobody views is not polled. */
export function seenClusters({ calls, clock, directory, logger }: SeenClustersComponents): See {
  const looks = new Map<string, { readonly startedMs: number; readonly result: Promise<SeenCluster> }>();
  /** When a server last answered, by the cluster's `uid`. */
  const answeredAtMs = new Map<string, number>();

  return async (cluster, operation, context, maxAgeMs = FRESH_FOR_MS) => {
    const nowMs = clock.monotonic();
    // The cache key includes the user, since some logins cannot ask other nodes, which says nothing about the cluster. It also
    // includes the nodes, since an older answer misses one that has joined or was upgraded since.
    const nodes = directory.nodesOf(cluster);
    const members = nodes.map(({ record }) => `${record.kubeName} ${record.state}`);
    const change = operation?.id ?? "none";
    const key = [cluster.uid, cluster.version, change, context.requester.userName, ...members].join("\n");
    const last = looks.get(key);
    if (last !== undefined && nowMs - last.startedMs < maxAgeMs) return last.result;
    for (const [old, { startedMs }] of looks) {
      if (nowMs - startedMs >= FRESH_FOR_MS) looks.delete(old);
    }
    const result = ask(cluster, context);
    looks.set(key, { startedMs: nowMs, result });
    return result;
  };

  async function ask({ id, uid }: ClusterRecord, context: CallContext): Promise<SeenCluster> {
    const servers = directory.serversOf({ uid }).filter(({ isAlive }) => isAlive);
    const timeoutMs = Math.min(ASK_WITHIN_MS, context.timeoutMs / 2);
    const answers = servers.slice(0, 3).map(async ({ record: { node } }) => {
      const nodes = await calls.call(readKubeNodes, { node, id }, { ...context, timeoutMs });
      answeredAtMs.set(uid, clock.now());
      return nodes;
    });
    const nodes = await Promise.any(answers).catch((error: unknown) => {
      if (servers.length > 0)
        logger.debug({ error, cluster: id }, "No server reported the state of the cluster");
      return undefined;
    });
    return { nodes, askedAtMs: answeredAtMs.get(uid) ?? null };
  }
}
