import type { NodeId } from "@pi-controller/schema";
import { hasRunEnded } from "../contract/views.ts";
import { JobLoops, type Loop } from "../job-loops.ts";
import type { InputOf } from "../messages.ts";
import { isStanding, isTargetedSchedule } from "../model/definition.ts";
import { finalRuns, witnessesOf } from "../model/witnesses.ts";
import type { AttachmentsPort, SchedulerContext } from "../ports.ts";
import { JobDelivery, type JobDeliveryComponents } from "./delivery.ts";
import { DirectPlacer, type DirectPlacerComponents } from "./direct-placer.ts";
import { PendingJobQueues } from "./pending-job-queues.ts";
import { Placer } from "./placer.ts";
import { WarmNodes } from "./warm-nodes.ts";

export interface CustodianComponents
  extends Omit<JobDeliveryComponents, "peers">,
    Omit<DirectPlacerComponents, "delivered" | "queues" | "placed" | "warmNodes">,
    Pick<SchedulerContext, "random"> {
  readonly attachments?: Pick<AttachmentsPort, "inputs"> | undefined;
}

/** Ensures that the jobs in this node's custody run somewhere, or are reported as lost. */
export class Custodian {
  readonly direct: DirectPlacer;
  readonly #components: CustodianComponents;
  readonly #loops: JobLoops;
  readonly #queues: PendingJobQueues;
  readonly #placed = new Map<string, NodeId>();
  readonly #delivered = new Set<string>();
  readonly #warmNodes: WarmNodes;

  constructor(components: CustodianComponents) {
    this.#components = components;
    this.#loops = new JobLoops(components, (loop) => this.#keep(loop));
    this.#queues = new PendingJobQueues((id) => this.#loops.wake(id));
    this.#warmNodes = new WarmNodes(components.clock);
    this.direct = new DirectPlacer({
      ...components,
      delivered: this.#delivered,
      placed: this.#placed,
      queues: this.#queues,
      warmNodes: this.#warmNodes,
    });
  }

  /** The number of jobs in custody. */
  get jobs(): number {
    return this.#loops.size;
  }

  /** The number of jobs that fit on no node at the moment. */
  get unplacedJobs(): number {
    return this.#queues.size;
  }

  start(): void {
    for (const { id } of this.#components.store.jobsWithDuty("custody")) this.#loops.ensure(id);
  }

  stop(): Promise<void> {
    return this.#loops.stop();
  }

  /** Takes a stored job into custody. */
  attend(id: string): void {
    this.#loops.ensure(id);
  }

  wake(id: string): void {
    this.#loops.wake(id);
  }

  wakeAll(): void {
    this.#loops.wakeAll();
  }

  /** Call it when a node may have room. */
  offerWaitingJobs(): void {
    this.#queues.advance();
  }

  /** Handles a node's report about its runs. */
  receive(report: InputOf<"jobs.report">, from: NodeId): void {
    const { journal, members, nodes, store } = this.#components;
    const job = store.job(report.job);
    if (job === undefined || job.state === "deleted") return;
    const { latest } = report.progress;
    if (isTargetedSchedule(job) && latest !== undefined) {
      // With overlapping runs, the one that has just ended need not be the latest.
      const started = report.runs.find(({ slot, startedAt }) => startedAt !== null && slot === latest.slot);
      if (started !== undefined) store.witness(job.id, from, started);
    }
    if (witnessesOf(job, from).includes(nodes.self))
      journal.absorb(job, from, { ...report, runs: finalRuns(job, report.runs) });
    if (!members.custodiansOf(job).includes(nodes.self)) return;
    if (job.targets.length > 0 && !job.targets.includes(from)) return;
    journal.absorb(job, from, report);
    this.#warmNodes.noteRuns(job, from, report.runs);
    if (job.targets.length === 0) this.#loops.wake(job.id);
    if (report.runs.some(hasRunEnded)) this.offerWaitingJobs();
  }

  async #keep(loop: Loop): Promise<void> {
    const { attachments, logger, store } = this.#components;
    const { id, signal } = loop;
    const inputs = store.job(id)?.spec.inputs ?? [];
    if (inputs.length > 0 && store.job(id)?.state === "active") {
      // A copy here lets the job start even if the node that took the upload is gone.
      attachments?.inputs.fetch(inputs, signal).catch((error: unknown) => {
        logger.info({ error, job: id }, "Could not copy a job's input files");
      });
    }
    const shared = { queues: this.#queues, placed: this.#placed, warmNodes: this.#warmNodes };
    await new Placer({ ...this.#components, ...shared }, loop).run();
    const job = store.job(id);
    if (job !== undefined && !isStanding(job) && (job.targets.length > 0 || job.state !== "active")) {
      await new JobDelivery(this.#components, loop).run({ isDelivered: this.#delivered.delete(id) });
    }
    store.setDuty(id, "custody", false);
  }
}
