import type { CallContext } from "@pi-controller/procedures";
import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { Job, JobDetails, JobProgress, JobSignal, OutputPage, Run } from "../contract/index.ts";
import { progressSince } from "./follow.ts";
import {
  changeOnServer,
  findOnServer,
  type JobAction,
  readOutputOnServer,
  type Snapshot,
  triggerOnServer,
} from "./procedures.ts";
import { type SenderComponents, sendSigned } from "./signed-requests.ts";

/** Not much shorter, because each poll lists the job's objects. */
const POLL_MS = 1_000;
const STOPPING_SIGNALS: readonly JobSignal[] = ["SIGINT", "SIGTERM", "SIGKILL"];

export interface ClusterJobComponents extends SenderComponents {
  readonly clock: Clock;
}

interface Target {
  readonly node: NodeId;
  readonly cluster: string;
  readonly id: string;
}

interface LongPoll {
  readonly cursor?: string | undefined;
  readonly waitMs: number;
}

/** A job that was found in a cluster, and what one caller can do with it from any node. */
export class ClusterJob {
  readonly #components: ClusterJobComponents;
  readonly #cluster: string;
  readonly #call: CallContext;
  #snapshot: Snapshot;

  constructor(
    components: ClusterJobComponents,
    { cluster, snapshot }: { readonly cluster: string; readonly snapshot: Snapshot },
    call: CallContext,
  ) {
    this.#components = components;
    this.#cluster = cluster;
    this.#snapshot = snapshot;
    this.#call = call;
  }

  get cluster(): string {
    return this.#cluster;
  }

  get details(): JobDetails {
    return this.#snapshot.job;
  }

  /** Newest first. */
  get runs(): readonly Run[] {
    return this.#snapshot.runs.toReversed();
  }

  async change(action: JobAction): Promise<void> {
    const request = { cluster: this.#cluster, id: this.details.id };
    await sendSigned(this.#components, changeOnServer[action], request, this.#call);
  }

  /**
   * Kubernetes can stop a pod, but not signal it. So the signals that ask a program to end cancel the job.
   *
   * @returns the number of running pods
   * @throws MeshError FAILED_PRECONDITION for any other signal
   */
  async signal(signal: JobSignal): Promise<number> {
    if (!STOPPING_SIGNALS.includes(signal)) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `Kubernetes cannot send ${signal}; a job in a cluster can only be stopped`,
      );
    }
    await this.change("cancel");
    return this.runs.filter(({ state }) => state === "running").length;
  }

  trigger(copyId: string): Promise<Job> {
    const request = { cluster: this.#cluster, id: this.details.id, body: { copyId } };
    return sendSigned(this.#components, triggerOnServer, request, this.#call);
  }

  /** @throws MeshError NOT_FOUND if the job has been deleted */
  async refresh(): Promise<JobDetails> {
    const snapshot = await this.#ask((target) =>
      this.#components.calls.call(findOnServer, target, this.#call),
    );
    if (snapshot === null) throw new MeshError("NOT_FOUND", `Job ${this.details.id} has been deleted`);
    this.#snapshot = snapshot;
    return snapshot.job;
  }

  async readOutput(run: string, { cursor, waitMs }: LongPoll): Promise<OutputPage> {
    const untilMs = this.#components.clock.monotonic() + waitMs;
    for (;;) {
      const page = await this.#readPage(run, cursor);
      if (page.isDone || page.chunks.length > 0 || !(await this.#pause(untilMs))) return page;
    }
  }

  async follow({ cursor, waitMs }: LongPoll): Promise<JobProgress> {
    const untilMs = this.#components.clock.monotonic() + waitMs;
    for (;;) {
      const progress = await progressSince(this.#snapshot, cursor, (run, from) =>
        this.#readPage(run.id, from),
      );
      if (progress.isDone || progress.cursor !== cursor || !(await this.#pause(untilMs))) return progress;
      await this.refresh();
    }
  }

  #readPage(run: string, cursor: string | undefined): Promise<OutputPage> {
    const { calls } = this.#components;
    return this.#ask((target) => calls.call(readOutputOnServer, { ...target, run, cursor }, this.#call));
  }

  /** Waits before the next poll. @returns false if the time is up */
  async #pause(untilMs: number): Promise<boolean> {
    const { clock } = this.#components;
    const leftMs = untilMs - clock.monotonic();
    if (leftMs > 0) await sleep(clock, Math.min(POLL_MS, leftMs));
    return leftMs > POLL_MS;
  }

  #ask<T>(send: (target: Target) => Promise<T>): Promise<T> {
    const cluster = this.#cluster;
    return this.#components.clusters.askServer(cluster, (node) =>
      send({ node, cluster, id: this.details.id }),
    );
  }
}
