import type { ClusterAccess } from "@pi-controller/kube";
import type { CronJob } from "@pi-controller/kube/objects";
import { type Answer, type CallContext, type Implementation, implement } from "@pi-controller/procedures";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { SerialQueue } from "@pi-controller/runtime";
import { MeshError, parseInput, parseJson } from "@pi-controller/schema";
import type * as z from "zod";
import {
  hasRunEnded,
  type Job,
  type OutputPage,
  READ_JOB_CONTENTS,
  type SecretValues,
} from "../contract/index.ts";
import { checkSpec } from "../model/check-spec.ts";
import { JobStore } from "./job-store.ts";
import { outcomeOf, type StoredJob, type Submission, submissionOf } from "./kube-objects.ts";
import { formatPosition, LOG_START, parsePosition } from "./log-pages.ts";
import {
  challengeOnServer,
  changeOnServer,
  findOnServer,
  type JobAction,
  listOnServer,
  readOutputOnServer,
  type SignedRequest,
  type Snapshot,
  type signedRequestSchema,
  submitBodySchema,
  submitOnServer,
  triggerBodySchema,
  triggerOnServer,
} from "./procedures.ts";
import { RequestVerifier, type VerifierComponents } from "./signed-requests.ts";
import { checkClusterSpec } from "./unsupported.ts";
import { jobViewOf, runsOf, theftReasonOf } from "./views.ts";

const MAX_RUNS = 200;

export interface ServerComponents extends VerifierComponents {
  readonly clusters: Pick<ClusterAccess, "withApi">;
  /** Unix time in ms. */
  readonly now: () => number;
}

export function serverProcedures(components: ServerComponents): Implementation[] {
  const { clusters, evidence, now } = components;
  const verifier = new RequestVerifier(components);
  // One at a time, so that each sees the Job of the one before.
  const triggers = new SerialQueue();
  const withServer = <T>(
    { cluster }: { readonly cluster: string },
    work: (server: ClusterJobServer) => Promise<T>,
  ) => clusters.withApi(cluster, (kube) => work(new ClusterJobServer(new JobStore(kube), cluster, now())));
  const signed = <Output extends z.ZodType>(
    definition: ProcedureDefinition<typeof signedRequestSchema, Output>,
    work: (server: ClusterJobServer, request: SignedRequest, call: CallContext) => Promise<Answer<Output>>,
  ): Implementation =>
    implement(definition, async (request, call) => {
      await verifier.verify(definition.name, request, call);
      return withServer(request, (server) => work(server, request, call));
    });
  const signerOf = ({ signature }: SignedRequest): Submission["signer"] => {
    const { node, userId } = evidence.recallIntent(signature);
    return { user: userId, node };
  };
  return [
    implement(listOnServer, (input) => withServer(input, (server) => server.list())),
    implement(findOnServer, (input, call) => withServer(input, (server) => server.find(input.id, call))),
    implement(readOutputOnServer, (input) =>
      withServer(input, (server) => server.readOutput(input.id, input.run, input.cursor)),
    ),
    implement(challengeOnServer, () => verifier.issueChallenge()),
    signed(submitOnServer, (server, request, call) => {
      const job = parseInput(submitBodySchema, parseJson(request.body), "job");
      return server.submit({ ...job, id: request.id, signer: signerOf(request) }, call);
    }),
    signed(triggerOnServer, (server, request, call) => {
      const { copyId } = parseInput(triggerBodySchema, parseJson(request.body), "trigger");
      return triggers.run(() => server.trigger(request.id, { id: copyId, signer: signerOf(request) }, call));
    }),
    ...(Object.keys(changeOnServer) as JobAction[]).map((action) =>
      signed(changeOnServer[action], (server, { id }) => server.change(id, action)),
    ),
  ];
}

/** Answers requests about the jobs of a cluster, on one of its servers. Methods throw NOT_FOUND for an unknown job. */
class ClusterJobServer {
  readonly #store: JobStore;
  readonly #cluster: string;
  readonly #nowMs: number;

  /** @param nowMs Unix time of the request */
  constructor(store: JobStore, cluster: string, nowMs: number) {
    this.#store = store;
    this.#cluster = cluster;
    this.#nowMs = nowMs;
  }

  async submit(
    {
      copyOf,
      id,
      secrets,
      signer,
      spec,
    }: Pick<Submission, "copyOf" | "id" | "signer" | "spec"> & { readonly secrets: SecretValues },
    { correlationId, requester }: CallContext,
  ): Promise<Job> {
    checkClusterSpec(spec);
    checkSpec(spec, Object.keys(secrets), this.#nowMs);
    const submission = {
      id,
      copyOf,
      spec,
      secretNames: Object.keys(secrets),
      submittedBy: requester.userName,
      signer,
      submittedAt: new Date(this.#nowMs).toISOString(),
      correlationId,
    };
    await this.#store.submit(submission, secrets);
    return this.#viewOf(await this.#get(id));
  }

  /** @throws MeshError FAILED_PRECONDITION after a theft, or if the overlap policy forbids another run now. Kubernetes cannot queue one */
  async trigger(id: string, copy: Pick<Submission, "id" | "signer">, call: CallContext): Promise<Job> {
    const stored = await this.#get(id);
    const theft = theftReasonOf(cronJobOf(stored), stored.submission);
    if (theft !== undefined) throw new MeshError("FAILED_PRECONDITION", theft);
    const { schedule, ...spec } = stored.submission.spec;
    // The request may be a repetition.
    const others = stored.jobs.filter(({ metadata }) => submissionOf(metadata)?.id !== copy.id);
    if (schedule?.overlap === "replace") await this.#store.cancel({ ...stored, jobs: others });
    else if (schedule?.overlap !== "allow" && others.some((job) => outcomeOf(job) === undefined)) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `Job ${id} was not started, because its previous run has not finished`,
      );
    }
    return this.submit({ ...copy, copyOf: id, spec, secrets: await this.#store.secretsOf(stored) }, call);
  }

  async list(): Promise<Job[]> {
    return (await this.#store.list()).map((stored) => this.#viewOf(stored));
  }

  async find(id: string, { requester }: CallContext): Promise<Snapshot | null> {
    const stored = await this.#store.find(id);
    if (stored === undefined) return null;
    const { secretNames, spec } = stored.submission;
    const mayRead = requester.refusal(READ_JOB_CONTENTS) === undefined;
    return {
      job: { ...this.#viewOf(stored), spec: mayRead ? spec : null, secretNames, unreachable: [] },
      runs: runsOf(stored, this.#cluster).slice(-MAX_RUNS),
    };
  }

  /** Kubernetes merges a container's stderr into its stdout. @throws MeshError OUT_OF_RANGE for a malformed cursor */
  async readOutput(id: string, runId: string, cursor: string | undefined): Promise<OutputPage> {
    const position = cursor === undefined ? LOG_START : parsePosition(cursor);
    if (position === undefined) throw new MeshError("OUT_OF_RANGE", "The cursor does not belong to this run");
    const stored = await this.#get(id);
    const run = runsOf(stored, this.#cluster).find((each) => each.id === runId);
    if (run === undefined) throw new MeshError("NOT_FOUND", `Job ${id} has no run ${runId}`);
    const page = run.startedAt === null ? undefined : await this.#store.readLog(stored, runId, position);
    const base64 = page?.bytes.toString("base64") ?? "";
    return {
      chunks: base64 === "" ? [] : [{ run: runId, stream: "stdout", base64 }],
      cursor: formatPosition(page?.next ?? position),
      isDone: hasRunEnded(run) && page?.hasMore !== true,
    };
  }

  async change(id: string, action: JobAction): Promise<void> {
    const stored = await this.#get(id);
    switch (action) {
      case "cancel":
        return this.#store.cancel(stored);
      case "pause":
        return this.#store.pause(cronJobOf(stored));
      case "resume":
        return this.#store.resume(cronJobOf(stored), new Date(this.#nowMs).toISOString());
      case "delete":
        return this.#store.delete(stored);
    }
  }

  async #get(id: string): Promise<StoredJob> {
    const stored = await this.#store.find(id);
    if (stored === undefined) throw new MeshError("NOT_FOUND", `Job ${id} not found`);
    return stored;
  }

  #viewOf(stored: StoredJob): Job {
    return jobViewOf(stored, this.#cluster, this.#nowMs);
  }
}

function cronJobOf({ cronJob, submission }: StoredJob): CronJob {
  if (cronJob === undefined)
    throw new MeshError("FAILED_PRECONDITION", `Job ${submission.id} has no schedule`);
  return cronJob;
}
