import type { OperationView } from "@pi-controller/operations";
import type { CallContext, Procedures } from "@pi-controller/procedures";
import type { Clock, Logger } from "@pi-controller/runtime";
import type { Directory } from "../directory.ts";
import { readKubeNodes } from "../node-procedures.ts";
import type { ClusterRecord } from "../records.ts";
import type { SeenCluster } from "./cluster-view.ts";

export interface SeenClustersComponents {
  readonly calls: Pick<Procedures, "call">;
  readonly directory: Directory;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A page that is open asks every few seconds; so do all others that are open. */
const FRESH_FOR_MS = 3_000;
const ASK_WITHIN_MS = 4_000;

interface Look {
  readonly startedMs: number;
  readonly result: Promise<SeenCluster>;
}

/** Asks servers how their clusters are, when somebody wants to know: nobody polls a cluster at which nobody looks. */
export class SeenClusters {
  readonly #components: SeenClustersComponents;
  readonly #looks = new Map<string, Look>();
  /** By `uid`, when a server has answered last. */
  readonly #answeredAtMs = new Map<string, number>();

  constructor(components: SeenClustersComponents) {
    this.#components = components;
  }

  /** @param operation that changes the cluster now */
  async see(
    cluster: ClusterRecord,
    operation: OperationView | undefined,
    context: CallContext,
  ): Promise<SeenCluster> {
    const nowMs = this.#components.clock.monotonic();
    // Of each user: one who logged in by OpenID cannot ask other nodes, which says nothing of the cluster. And of the nodes as
    // they are: one that has joined or was upgraded since is not so in an older answer.
    const nodes = this.#components.directory.nodesOf(cluster);
    const members = nodes.map(({ record }) => `${record.kubeName} ${record.state}`);
    const change = operation?.id ?? "none";
    const key = [cluster.uid, cluster.version, change, context.requester.userName, ...members].join("\n");
    const last = this.#looks.get(key);
    if (last !== undefined && nowMs - last.startedMs < FRESH_FOR_MS) return last.result;
    this.#forgetOld(nowMs);
    const result = this.#ask(cluster, context);
    this.#looks.set(key, { startedMs: nowMs, result });
    return result;
  }

  async #ask({ id, uid }: ClusterRecord, context: CallContext): Promise<SeenCluster> {
    const { calls, clock, directory, logger } = this.#components;
    const servers = directory
      .nodesOf({ uid })
      .filter(({ record, isAlive }) => record.role === "server" && record.state === "member" && isAlive);
    const timeoutMs = Math.min(ASK_WITHIN_MS, context.timeoutMs / 2);
    const answers = servers.slice(0, 3).map(async ({ record: { node } }) => {
      const nodes = await calls.call(readKubeNodes, { node, id }, { ...context, timeoutMs });
      this.#answeredAtMs.set(uid, clock.now());
      return nodes;
    });
    const nodes = await Promise.any(answers).catch((error: unknown) => {
      if (servers.length > 0)
        logger.debug({ error, cluster: id }, "No server reports the state of its cluster");
      return undefined;
    });
    return { nodes, askedAtMs: this.#answeredAtMs.get(uid) ?? null };
  }

  #forgetOld(nowMs: number): void {
    for (const [key, { startedMs }] of this.#looks) {
      if (nowMs - startedMs >= FRESH_FOR_MS) this.#looks.delete(key);
    }
  }
}
