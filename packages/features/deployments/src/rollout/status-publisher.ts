import { isDeepStrictEqual } from "node:util";
import { Reconciler, SingleTimer } from "@pi-controller/runtime";
import type { DeploymentsComponents } from "../ports.ts";
import type { LeaderTerm } from "../runtime/leader-term.ts";
import type { Publisher, StatusReader } from "./status-reader.ts";
import { TERM_ID, termsCollection, type UnitStatus, unitStatusesCollection } from "./unit-status.ts";

/** Changes within this time share one disk write. */
const BATCH_MS = 200;
/** Limits the writes while two servers both believe that they lead. */
const RECLAIM_MS = 2_000;

export interface StatusPublisherComponents
  extends Pick<DeploymentsComponents, "clock" | "findCluster" | "logger" | "random"> {
  readonly documents: Pick<DeploymentsComponents["documents"], "own">;
  readonly nodes: Pick<DeploymentsComponents["nodes"], "self">;
  readonly statusReader: StatusReader;
}

/** Holds a cluster's statuses for one term of its leader, and writes those that change into this node's document. */
export class StatusPublisher {
  readonly #components: StatusPublisherComponents;
  readonly #cluster: LeaderTerm["cluster"];
  readonly #statuses = new Map<string, UnitStatus>();
  readonly #writes: Reconciler;
  readonly #timer: SingleTimer;

  constructor(components: StatusPublisherComponents, cluster: LeaderTerm["cluster"]) {
    this.#components = components;
    this.#cluster = cluster;
    this.#writes = new Reconciler(components, {
      pass: () => this.#write(true),
      failureMessage: "Could not publish the status of deployments",
    });
    this.#timer = new SingleTimer(components.clock, () => this.#writes.trigger());
  }

  /** Takes over the previous leader's statuses, so that readers see no gap. */
  start(): void {
    const previous = this.#publisher();
    for (const status of previous ? this.#components.statusReader.statusesFrom(previous) : []) {
      this.#statuses.set(status.deployment, status);
    }
    this.#timer.ensure(BATCH_MS);
  }

  async stop(): Promise<void> {
    this.#timer.cancel();
    this.#writes.stop();
    await this.#writes.settled();
    if (!this.#isPublisher()) return;
    await this.#write(false).catch((error: unknown) =>
      this.#components.logger.warn({ error }, "Could not record that this node is no longer the leader"),
    );
  }

  deployments(): string[] {
    return [...this.#statuses.keys()];
  }

  get(deployment: string): UnitStatus | undefined {
    return this.#statuses.get(deployment);
  }

  /** @param status undefined to withdraw it */
  set(deployment: string, status: UnitStatus | undefined): void {
    if (isDeepStrictEqual(status, this.get(deployment))) return;
    if (status === undefined) this.#statuses.delete(deployment);
    else this.#statuses.set(deployment, status);
    this.#timer.ensure(BATCH_MS);
  }

  /** Takes a higher term if another server has taken one: it may be a former leader that has not noticed yet. */
  reclaim(): void {
    if (!this.#isPublisher()) this.#timer.ensure(RECLAIM_MS);
  }

  #publisher(): Publisher | undefined {
    const { statusReader, findCluster } = this.#components;
    const cluster = findCluster(this.#cluster.id);
    return cluster && statusReader.publisherOf(cluster);
  }

  #isPublisher(): boolean {
    return this.#publisher()?.node === this.#components.nodes.self;
  }

  async #write(isLeading: boolean): Promise<void> {
    const { documents } = this.#components;
    const term = (this.#publisher()?.term ?? 0) + (this.#isPublisher() ? 0 : 1);
    await documents.own.transact((transaction) => {
      transaction.put(termsCollection, TERM_ID, { clusterUid: this.#cluster.uid, term, isLeading });
      for (const { deployment } of transaction.all(unitStatusesCollection)) {
        if (!this.#statuses.has(deployment)) transaction.delete(unitStatusesCollection, deployment);
      }
      for (const [deployment, status] of this.#statuses) {
        if (isDeepStrictEqual(status, transaction.get(unitStatusesCollection, deployment))) continue;
        transaction.put(unitStatusesCollection, deployment, status);
      }
    });
  }
}

/** A leader that crashed could not record the end of its term. Call this at startup, before the node can lead again. */
export async function endStaleTerm({
  documents,
  logger,
}: Pick<DeploymentsComponents, "documents" | "logger">): Promise<void> {
  const terms = documents.own.collection(termsCollection);
  const term = terms.get(TERM_ID);
  if (term?.isLeading !== true) return;
  await terms
    .put(TERM_ID, { ...term, isLeading: false })
    .catch((error: unknown) =>
      logger.warn({ error }, "Could not record that this node is no longer the leader"),
    );
}
