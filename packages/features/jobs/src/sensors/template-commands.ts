// No user can sign a service for a node that gets a label later. So that node derives it from the template's edit, which it has verified.
import { isDeepStrictEqual } from "node:util";
import { demand, type Requester } from "@pi-controller/procedures";
import { parseInput } from "@pi-controller/schema";
import type { Admission } from "../admission.ts";
import { submitJob } from "../contract/jobs.ts";
import { type JobSpec, jobWithTimeZone } from "../contract/spec.ts";
import type { JobStore } from "../history/job-store.ts";
import { checkSpec } from "../model/check-spec.ts";
import { type AcceptedJob, type JobDefinition, parseJob } from "../model/definition.ts";
import { rightsToRun } from "../model/rights.ts";
import type { SchedulerContext } from "../ports.ts";
import type { StandingJobs } from "../standing/standing-jobs.ts";
import { commandOf, jobNameOf, type SensorCommand, specOf } from "./sensor-job.ts";

export interface TemplateCommandsComponents extends Pick<SchedulerContext, "newId" | "now"> {
  readonly admission: Pick<Admission, "replace">;
  readonly standing: Pick<StandingJobs, "refresh">;
  readonly store: Pick<JobStore, "job" | "standingJobs" | "synced">;
}

export interface TemplateServices {
  readonly template: string;
  /** That of the template's latest edit. */
  readonly signature: string;
  /** Verifies that signature. It is called only to start or change a service, so a lapsed one can still end them. */
  readonly signer: () => Promise<Requester>;
  /** The commands that the edit has for this node. */
  readonly wanted: readonly SensorCommand[];
  /** These go on under an earlier edit's signature, if they run. */
  readonly kept: readonly SensorCommand[];
}

/** Runs the commands of a node template's devices. Their services are only in this node's database, and no message can add one. */
export class TemplateCommands {
  readonly #components: TemplateCommandsComponents;

  constructor(components: TemplateCommandsComponents) {
    this.#components = components;
  }

  /** @returns the service's spec @throws MeshError INVALID_ARGUMENT; PERMISSION_DENIED unless the user may run it */
  check(command: SensorCommand, requester: Requester): JobSpec {
    const { secrets: _secrets, ...request } = parseInput(submitJob.input, specOf(command, []), "command");
    const spec = jobWithTimeZone(request, undefined);
    for (const right of rightsToRun(spec)) demand(requester, right);
    checkSpec(spec, [], this.#components.now());
    return spec;
  }

  /** Ends the template's other services first. A job that a user has signed keeps its name. @throws MeshError as `check` and `signer` */
  async run({ kept, signature, signer, template, wanted }: TemplateServices): Promise<void> {
    const { newId, now, standing, store } = this.#components;
    const isAmong = (commands: readonly SensorCommand[], { spec }: AcceptedJob): boolean =>
      commands.some((command) => isDeepStrictEqual(command, commandOf(spec)));
    for (const job of store.standingJobs()) {
      if (job.template !== template || isAmong(kept, job)) continue;
      // Deleting a job also deletes its history, which an edit of its command should keep.
      if (wanted.some(({ sensor }) => jobNameOf(sensor) === job.id)) continue;
      const { signed, ...definition } = job;
      await this.#store({ ...definition, revision: job.revision + 1, state: "deleted" }, signed.signature);
    }
    for (const command of wanted) {
      const id = jobNameOf(command.sensor);
      await standing.refresh(id);
      const isSame = (job: AcceptedJob | undefined) => job?.state === "active" && isAmong([command], job);
      if (isSame(store.job(id)) && store.job(id)?.signed.signature === signature) continue;
      const requester = await signer();
      const stored = store.job(id);
      if (stored !== undefined && stored.template === undefined && stored.state !== "deleted") continue;
      const definition: JobDefinition = {
        id,
        // A service that keeps its revision keeps running.
        revision: (stored?.revision ?? 0) + (isSame(stored) ? 0 : 1),
        state: "active",
        spec: { ...this.check(command, requester), name: id },
        targets: [],
        custodians: [],
        submittedBy: requester.userName,
        submittedAtMs: Math.floor(now()),
        expiresAtMs: null,
        correlationId: newId(),
        template,
      };
      await this.#store(definition, signature);
    }
  }

  #store(definition: JobDefinition, signature: string): Promise<void> {
    const { admission, store } = this.#components;
    admission.replace(parseJob({ text: JSON.stringify(definition), signature, edit: "" }));
    return store.synced(definition.id);
  }
}
