import { isDeepStrictEqual } from "node:util";
import { hasSeen } from "@pi-controller/feature/lineage";
import { type LostEdit, LostEdits } from "@pi-controller/feature/lost-edits";
import {
  type AcceptedJob,
  digestOf,
  editOf,
  isStanding,
  type SignedJob,
  signedDigestOf,
  supersedes,
  tryParseJob,
} from "./model/definition.ts";
import type { SchedulerContext } from "./ports.ts";
import { standingJobsCollection } from "./standing-collection.ts";

type Components = Pick<SchedulerContext, "documents" | "logger" | "now">;

/** The revisions of schedules and services that have lost to concurrent ones. */
export class LostJobs {
  readonly #components: Components;
  readonly #edits: LostEdits<SignedJob>;

  constructor(components: Components) {
    this.#components = components;
    this.#edits = new LostEdits(components, standingJobsCollection);
  }

  /** They are not verified, so any member may have written them. */
  open(): AcceptedJob[] {
    return this.#edits.open().flatMap(({ id, record }) => {
      const job = tryParseJob(record);
      // A lost revision is never an outline, which could name the digest of any signed text.
      const isWhole = id === digestOf(record.text) && id === signedDigestOf(record);
      return job !== undefined && isStanding(job) && isWhole ? [job] : [];
    });
  }

  /** Lists the replaced revision unless the new one builds on it, and settles those that the new one repeats. */
  onReplaced(replaced: AcceptedJob, job: AcceptedJob): void {
    const isLost = !hasSeen(editOf(job), editOf(replaced)) && !haveSameOutcome(job, replaced);
    const repeated = this.open().filter(
      (lost) => lost.id === job.id && supersedes(job, lost) && haveSameOutcome(job, lost),
    );
    const writes = repeated.map((lost) => this.settle(lost));
    if (isLost) writes.push(this.#edits.add(lostEditOf(replaced)));
    Promise.all(writes).catch((error: unknown) => {
      this.#components.logger.error({ error, job: job.id }, "Could not update the lost edits of a job");
    });
  }

  /** @throws MeshError as `Collection.put` */
  settle(job: AcceptedJob): Promise<void> {
    return this.#edits.settle(lostEditOf(job));
  }
}

export function haveSameOutcome(one: AcceptedJob, other: AcceptedJob): boolean {
  if (one.state !== other.state) return false;
  return one.state === "deleted" || isDeepStrictEqual([one.spec, one.secrets], [other.spec, other.secrets]);
}

function lostEditOf(job: AcceptedJob): LostEdit<SignedJob> {
  return { ...editOf(job), id: digestOf(job.signed.text), key: job.id, record: job.signed };
}
