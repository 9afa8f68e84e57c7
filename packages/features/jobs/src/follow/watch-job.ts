import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { MeshError } from "@pi-controller/schema";
import { base64 as codec } from "@scure/base";
import type * as z from "zod";
import {
  followJob,
  type Job,
  type JobProgress,
  type OutputChunk,
  type Run,
  readRunOutput,
  type Unreachable,
} from "../contract/index.ts";

const LONG_POLL_MS = 5_000;
const RETRY_DELAY_MS = 1_000;
/** Long enough for a node to restart. */
const MAX_RETRIES = 60;

/** Port: the `call` and `stream` of the SDK's client. */
export interface JobCaller {
  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    options?: CallOptions,
  ): Promise<z.output<Output>>;
  /** Without it, each update takes a request. */
  stream?(
    definition: ProcedureDefinition,
    input: Readonly<Record<string, unknown>>,
    options?: CallOptions,
  ): AsyncIterable<unknown>;
}

export interface CallOptions {
  readonly signal?: AbortSignal;
}

/** A part of what a run wrote. It may end within a line or a character; see `OutputLines`. */
export interface JobOutput {
  readonly run: Run;
  readonly stream: OutputChunk["stream"];
  readonly bytes: Uint8Array;
}

export interface JobUpdate {
  readonly job: Job;
  /** The runs that are new or have changed. */
  readonly runs: readonly Run[];
  readonly output: readonly JobOutput[];
  readonly unreachable: Unreachable;
}

/**
 * Follows the state and output of all runs of a job until it ends, which a schedule or service never does. If the peer
 * restarts meanwhile, it continues where it left off.
 *
 * @param id the job's id or name
 * @throws MeshError the peer's error; UNAVAILABLE after a minute without an answer; CANCELLED when the signal aborts
 */
export function watchJob(
  client: JobCaller,
  id: string,
  options: CallOptions = {},
): AsyncGenerator<JobUpdate, void> {
  return updatesOf(client, { id }, options);
}

/** Implements `watchJob`. @param job.response the rest of the response to its submission */
export async function* updatesOf(
  client: JobCaller,
  { id, response }: { readonly id: string; readonly response?: AsyncIterable<unknown> },
  options: CallOptions,
): AsyncGenerator<JobUpdate, void> {
  const log = new ProgressLog();
  let input: z.input<typeof followJob.input> = { id, waitMs: LONG_POLL_MS };
  let retries = 0;
  let isDone = false;
  for (let answers = response; !isDone; answers = undefined) {
    try {
      // Read to its end, so that the connection can be used again.
      for await (const answer of answers ?? answersTo(client, { definition: followJob, input }, options)) {
        const progress = answer as JobProgress;
        // By id, because the name may pass to a newer job.
        input = { ...input, id: progress.job.id, cursor: progress.cursor };
        ({ isDone } = progress);
        retries = 0;
        yield log.add(progress);
      }
    } catch (error) {
      if (isDone) return;
      if (error instanceof MeshError && error.code === "OUT_OF_RANGE" && input.cursor !== undefined) {
        input = { ...input, cursor: undefined };
        log.rewind();
        continue;
      }
      if (!isTransient(error) || retries++ === MAX_RETRIES) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));
    }
  }
}

/** Sends one request, and yields each answer in its response. */
export async function* answersTo(
  client: JobCaller,
  {
    definition,
    input,
  }: { readonly definition: ProcedureDefinition; readonly input: Record<string, unknown> },
  options: CallOptions,
): AsyncGenerator<unknown, void> {
  yield* client.stream?.(definition, input, options) ?? [await client.call(definition, input, options)];
}

/**
 * Reads the output of one run from its beginning.
 *
 * @param options.follow wait for more until the run ends
 * @throws MeshError NOT_FOUND; UNAVAILABLE if the run's node cannot be reached
 */
export async function* readOutput(
  client: JobCaller,
  run: Run,
  { follow = false, ...options }: CallOptions & { readonly follow?: boolean } = {},
): AsyncGenerator<readonly JobOutput[], void> {
  const input = { id: run.job, run: run.id, node: run.node ?? undefined, waitMs: follow ? LONG_POLL_MS : 0 };
  let cursor: string | undefined;
  for (;;) {
    const page = await client.call(readRunOutput, { ...input, cursor }, options);
    yield page.chunks.map(({ base64, stream }) => ({ run, stream, bytes: codec.decode(base64) }));
    if (page.isDone || (!follow && page.chunks.length === 0)) return;
    ({ cursor } = page);
  }
}

/** Remembers what has been reported, so that nothing is reported twice when the peer starts over. */
class ProgressLog {
  readonly #runs = new Map<string, Run>();
  /** Byte counts, by run and stream. */
  readonly #reported = new Map<string, number>();
  readonly #received = new Map<string, number>();

  rewind(): void {
    this.#received.clear();
  }

  add({ chunks, job, runs: listed, unreachable }: JobProgress): JobUpdate {
    const runs = listed.filter((run) => JSON.stringify(run) !== JSON.stringify(this.#runs.get(run.id)));
    for (const run of runs) this.#runs.set(run.id, run);
    return { job, runs, output: chunks.flatMap((chunk) => this.#unseen(chunk)), unreachable };
  }

  #unseen({ base64, run: id, stream }: OutputChunk): JobOutput[] {
    const run = this.#runs.get(id);
    const key = `${id} ${stream}`;
    const bytes = codec.decode(base64);
    const start = this.#received.get(key) ?? 0;
    const seen = (this.#reported.get(key) ?? 0) - start;
    this.#received.set(key, start + bytes.length);
    if (run === undefined || seen >= bytes.length) return [];
    this.#reported.set(key, start + bytes.length);
    return [{ run, stream, bytes: bytes.subarray(seen) }];
  }
}

function isTransient(error: unknown): boolean {
  if (!(error instanceof MeshError)) return false;
  return (
    ["UNAVAILABLE", "DEADLINE_EXCEEDED"].includes(error.code) || error.details.retryAfterMs !== undefined
  );
}
