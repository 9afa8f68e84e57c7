import type { CallContext } from "@pi-controller/procedures";
import { SerialQueue, SingleTimer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { JobProgress } from "../contract/views.ts";
import type { JobStore } from "../history/job-store.ts";
import { summaryOf } from "../model/definition.ts";
import type { SchedulerContext } from "../ports.ts";
import { JobFollower, type JobFollowerComponents } from "./job-follower.ts";
import type { Queries } from "./queries.ts";

const MAX_READERS = 128;
const IDLE_MS = 60_000;
/** How long the last response of a finished job is kept, in case the request is repeated. */
const DONE_MS = 2_000;
/** In characters of JSON. A stream runs ahead of its client, who may therefore have missed several responses. */
const MAX_RECENT_LENGTH = 512 * 1024;

export interface FollowersComponents extends JobFollowerComponents, Pick<SchedulerContext, "newId"> {
  readonly queries: Pick<Queries, "findToFollow">;
  readonly store: Pick<JobStore, "job" | "synced">;
}

interface Reader {
  readonly id: string;
  readonly userName: string;
  readonly follower: JobFollower;
  readonly requests: SerialQueue;
  readonly expiry: SingleTimer;
  responses: number;
  /** The latest responses, oldest first. The last one is kept whatever its length. */
  readonly recent: { readonly progress: JobProgress; readonly length: number }[];
  recentLength: number;
  isDone: boolean;
}

/** The readers of `jobs.follow`. A cursor names a reader and counts its responses, so a repeated request loses nothing. */
export class Followers {
  readonly #components: FollowersComponents;
  readonly #readers = new Map<string, Reader>();

  constructor(components: FollowersComponents) {
    this.#components = components;
  }

  stop(): void {
    for (const reader of this.#readers.values()) this.#close(reader);
  }

  /** @throws MeshError NOT_FOUND, RESOURCE_EXHAUSTED, UNAVAILABLE; OUT_OF_RANGE for an unknown cursor */
  async follow(
    input: { id: string; cursor?: string | undefined; waitMs: number },
    call: CallContext,
  ): Promise<JobProgress> {
    const [readerId = "", count = "0"] = input.cursor?.split(".") ?? [];
    const reader =
      input.cursor === undefined ? await this.#open(input.id, call) : this.#readers.get(readerId);
    if (reader?.userName !== call.requester.userName) throw expired();
    return reader.requests.run(async () => {
      const missed = reader.responses - Number(count);
      const repeated = reader.recent[reader.recent.length - missed];
      if (repeated !== undefined) return repeated.progress;
      if (missed !== 0) throw expired();
      reader.expiry.set(IDLE_MS);
      const progress = await reader.follower.next(input.waitMs, call);
      if (progress.isDone) await this.#components.store.synced(input.id);
      const response = { ...progress, cursor: `${reader.id}.${++reader.responses}` };
      remember(reader, response);
      if (progress.isDone) reader.follower.close();
      if (this.#readers.has(reader.id)) reader.expiry.set(progress.isDone ? DONE_MS : IDLE_MS);
      return response;
    });
  }

  async #open(jobId: string, call: CallContext): Promise<Reader> {
    const { clock, newId, nodes, queries, store } = this.#components;
    const stored = store.job(jobId);
    // A custodian hears of every run, so following a job that was just submitted needs no search.
    const isKnown =
      stored !== undefined && stored.state !== "deleted" && stored.custodians.includes(nodes.self);
    const { runs, summary } = isKnown
      ? { summary: summaryOf(stored), runs: [] }
      : await queries.findToFollow(jobId, call);
    if ([...this.#readers.values()].filter(({ isDone }) => !isDone).length >= MAX_READERS) {
      throw new MeshError(
        "RESOURCE_EXHAUSTED",
        `Too many clients are following jobs on this node (the limit is ${MAX_READERS})`,
      );
    }
    const runNodes = runs.map(({ node }) => node);
    const reader: Reader = {
      id: newId(),
      userName: call.requester.userName,
      follower: new JobFollower(this.#components, summary, runNodes),
      requests: new SerialQueue({ maxWaiting: 2, refusal: expired }),
      expiry: new SingleTimer(clock, () => this.#close(reader)),
      responses: 0,
      recent: [],
      recentLength: 0,
      isDone: false,
    };
    this.#readers.set(reader.id, reader);
    return reader;
  }

  #close(reader: Reader): void {
    reader.follower.close();
    reader.expiry.cancel();
    this.#readers.delete(reader.id);
  }
}

function remember(reader: Reader, progress: JobProgress): void {
  const { length } = JSON.stringify(progress);
  reader.recent.push({ progress, length });
  reader.recentLength += length;
  reader.isDone = progress.isDone;
  while (reader.recentLength > MAX_RECENT_LENGTH && reader.recent.length > 1)
    reader.recentLength -= reader.recent.shift()?.length ?? 0;
}

function expired(): MeshError {
  return new MeshError("OUT_OF_RANGE", "The cursor has expired; start again without one");
}
