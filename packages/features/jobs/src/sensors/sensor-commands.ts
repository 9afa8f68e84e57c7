import { isDeepStrictEqual } from "node:util";
import { requireSigner } from "@pi-controller/feature/signing";
import { type CallContext, demand } from "@pi-controller/procedures";
import { sleep } from "@pi-controller/runtime";
import { MeshError, parseInput } from "@pi-controller/schema";
import type { SecretValues } from "../contract/attachments.ts";
import { deleteJob, RUN_JOBS, submitJob } from "../contract/jobs.ts";
import { jobWithTimeZone } from "../contract/spec.ts";
import type { JobStore } from "../history/job-store.ts";
import { checkSpec } from "../model/check-spec.ts";
import type { AcceptedJob } from "../model/definition.ts";
import { usesHardware } from "../model/placement.ts";
import { RESERVE_PINS } from "../model/rights.ts";
import type { SchedulerContext } from "../ports.ts";
import { theftOf } from "../revocation.ts";
import { machineSeconds } from "../runner/run-spec.ts";
import type { Runner } from "../runner/runner.ts";
import { type CommandResult, followRun } from "./follow-run.ts";
import { commandOf, jobNameOf, type SensorCommand, specOf } from "./sensor-job.ts";
import { TemplateCommands, type TemplateCommandsComponents } from "./template-commands.ts";

export interface SensorCommandsComponents
  extends TemplateCommandsComponents,
    Pick<SchedulerContext, "calls" | "clock" | "evidence" | "nodes"> {
  readonly runner: Pick<Runner, "feed" | "readOutput" | "releaseOutput" | "stop">;
  readonly store: TemplateCommandsComponents["store"] & Pick<JobStore, "openRuns">;
}

/** Time for a service to reach its node and start, before its absence counts as a failure. */
const STARTS_WITHIN_MS = 30_000;
/** After an edit, somebody is watching, and the previous revision gives up its hardware in this time. */
const EXPLAINED_WITHIN_MS = 5_000;
const CHECK_EVERY_MS = { starting: 200, failed: 1_000 } as const;

type Status = { readonly run: string } | { readonly problem: string; readonly isDefinite: boolean };

/** Runs each device's command as a service, so that only a job's signature can make a node run it. */
export class SensorCommands {
  readonly templates: TemplateCommands;
  readonly #components: SensorCommandsComponents;

  constructor(components: SensorCommandsComponents) {
    this.#components = components;
    this.templates = new TemplateCommands(components);
  }

  /** The command that a user has signed for a sensor, as this node has verified it. A template's does not count. */
  async signed(
    sensor: string,
  ): Promise<{ readonly command: SensorCommand; readonly secretNames: readonly string[] } | undefined> {
    await this.#components.standing.refresh(jobNameOf(sensor));
    const job = this.#jobOf(sensor);
    const command = job?.template === undefined ? job && commandOf(job.spec) : undefined;
    if (job === undefined || command === undefined || theftOf(this.#components, job) !== undefined)
      return undefined;
    return { command, secretNames: job.secrets?.names ?? [] };
  }

  /**
   * Checks that the caller can submit or delete a sensor's service, and changes nothing.
   *
   * @returns a function that does it
   * @throws MeshError PERMISSION_DENIED; INVALID_ARGUMENT; ALREADY_EXISTS if another job has the service's name
   */
  async prepare(
    sensor: string,
    wanted: { readonly command: SensorCommand; readonly secrets: SecretValues } | undefined,
    call: CallContext,
  ): Promise<() => Promise<unknown>> {
    const { calls, now } = this.#components;
    const id = jobNameOf(sensor);
    demand(call.requester, RUN_JOBS);
    await requireSigner(call);
    const existing = this.#jobOf(sensor);
    if (existing !== undefined && commandOf(existing.spec) === undefined)
      throw new MeshError(
        "ALREADY_EXISTS",
        `The device's command needs the name ${id}, which another job has`,
      );
    if (wanted === undefined) return () => calls.call(deleteJob, { id }, call);
    const { command, secrets } = wanted;
    const request = parseInput(
      submitJob.input,
      { ...specOf(command, Object.keys(secrets)), secrets },
      "command",
    );
    const { secrets: _secrets, ...spec } = request;
    if (usesHardware(spec)) demand(call.requester, RESERVE_PINS);
    checkSpec(jobWithTimeZone(spec, undefined), Object.keys(secrets), now());
    return () => calls.call(submitJob, request, call);
  }

  /** Yields the results of a command on this node, and why it does not run. It never starts anything. @throws the signal's reason */
  async *follow(command: SensorCommand, signal: AbortSignal): AsyncGenerator<CommandResult> {
    const { clock } = this.#components;
    let expectedByMs = clock.monotonic() + STARTS_WITHIN_MS;
    const sinceSeconds = machineSeconds();
    let shown: string | undefined;
    for (;;) {
      const status = this.#statusOf(command);
      if ("run" in status) {
        const revision = this.#jobOf(command.sensor)?.revision;
        yield* followRun(this.#components, { command, run: status.run, sinceSeconds }, signal);
        const job = this.#jobOf(command.sensor);
        // New secrets replace the run, which is no failure.
        const isReplaced = job?.state === "active" && job.revision !== revision;
        expectedByMs = isReplaced ? clock.monotonic() + STARTS_WITHIN_MS : 0;
        shown = undefined;
        // An output accepts commands until it hears that its service is gone.
        if (job?.state !== "active") continue;
      } else if (status.problem !== shown && (status.isDefinite || clock.monotonic() >= expectedByMs)) {
        shown = status.problem;
        yield { problem: status.problem };
      }
      await sleep(clock, CHECK_EVERY_MS[clock.monotonic() < expectedByMs ? "starting" : "failed"], signal);
    }
  }

  #statusOf(command: SensorCommand): Status {
    const { nodes, now, store } = this.#components;
    const { sensor } = command;
    const job = this.#jobOf(sensor);
    const idle = (reason: string, isDefinite = false): Status => ({
      problem: `The command is not running: ${reason}`,
      isDefinite,
    });
    if (job === undefined || !isDeepStrictEqual(commandOf(job.spec), command))
      return idle(
        `nobody has signed it. For a template's device, this node needs the template's labels and a place in its jobNodes: see pictl nodes templates list. For any other, check the command, and give it again with pictl devices update ${sensor} --command`,
      );
    if (job.state !== "active") return idle(`its job ${job.id} is ${job.state}`);
    const theft = theftOf(this.#components, job);
    if (theft !== undefined) return idle(theft);
    const run = store.openRuns(job.id, nodes.self).find(({ slot }) => slot === job.revision);
    if (run?.state === "running") return { run: run.id };
    const reason = run?.reason ?? run?.restart?.reason ?? undefined;
    const ageMs = now() - job.submittedAtMs;
    const isDefinite = reason !== undefined && ageMs >= EXPLAINED_WITHIN_MS && ageMs < STARTS_WITHIN_MS;
    return idle(reason ?? `see pictl jobs get ${job.id}`, isDefinite);
  }

  #jobOf(sensor: string): AcceptedJob | undefined {
    const job = this.#components.store.job(jobNameOf(sensor));
    return job?.state === "deleted" ? undefined : job;
  }
}
