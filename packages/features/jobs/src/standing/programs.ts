import { hash } from "node:crypto";
import { shuffle } from "@pi-controller/runtime";
import { MeshError, type NodeId, parseInput, parseJson } from "@pi-controller/schema";
import type { StandingJob } from "../contract/resource.ts";
import { type JobSpec, jobSpecSchema } from "../contract/spec.ts";
import type { JobStore } from "../history/job-store.ts";
import { withoutProgram } from "../model/definition.ts";
import type { SchedulerContext, TextsPort } from "../ports.ts";
import type { SchedulerRpc } from "../scheduler-rpc.ts";

/** With this limit, the most jobs that a mesh can have take about a quarter of its document. */
const MAX_INLINE_BYTES = 7 * 1024;
/** How many nodes one attempt asks for a program. */
const MAX_ASKED = 4;

type Program = Pick<JobSpec, "command" | "env" | "image" | "inputs" | "outputs" | "script">;

export interface ProgramsComponents extends Pick<SchedulerContext, "nodes" | "random"> {
  readonly peers: Pick<SchedulerRpc, "tryAsk">;
  readonly store: Pick<JobStore, "job">;
  readonly texts?: TextsPort | undefined;
}

/** The programs that are too long for the mesh document. An edit has only their digest, and every node keeps a copy. */
export class Programs {
  readonly #components: ProgramsComponents;
  readonly #byDigest = new Map<string, Program>();
  /** The jobs whose edits are being written. */
  readonly #saving = new Set<StandingJob>();

  constructor(components: ProgramsComponents) {
    this.#components = components;
  }

  textOf(digest: string): string | undefined {
    const program = this.#byDigest.get(digest);
    return program && textOf(program);
  }

  /** The job with its program. It keeps `programDigest` if this node does not have that. */
  filled(job: StandingJob): StandingJob {
    const { programDigest = "", ...rest } = job;
    const program = this.#byDigest.get(programDigest);
    return program === undefined ? job : { ...rest, spec: { ...job.spec, ...program } };
  }

  /** Stores a long program, and then calls `save` with the job without it. @throws file system errors */
  async setAside<Result>(job: StandingJob, save: (job: StandingJob) => Promise<Result>): Promise<Result> {
    const text = textOf(job.spec);
    if (Buffer.byteLength(text) <= MAX_INLINE_BYTES) return save(job);
    const outline = { ...job, spec: withoutProgram(job.spec), programDigest: hash("sha256", text) };
    this.#saving.add(outline);
    try {
      await this.#add(outline.programDigest, text);
      return await save(outline);
    } finally {
      this.#saving.delete(outline);
    }
  }

  /** Gets a job's program if this node lacks it. @param author the node to ask first @throws MeshError UNAVAILABLE */
  async obtain({ name, programDigest: digest }: StandingJob, author: NodeId | undefined): Promise<void> {
    if (digest === undefined || this.#byDigest.has(digest)) return;
    const { nodes, peers, random, store, texts } = this.#components;
    const stored = store.job(name);
    // Every node that has accepted the job has its program, so each attempt asks different ones.
    const others = nodes.all().filter((node) => node !== nodes.self && nodes.isAlive(node));
    const asked = shuffle(random, others).toSorted(
      (one, other) => Number(other === author) - Number(one === author),
    );
    const sources = [
      async () => stored && textOf(stored.spec),
      async () => texts?.read(digest),
      ...asked.slice(0, MAX_ASKED).map((node) => () => peers.tryAsk(node, "jobs.text", { digest })),
    ];
    for (const source of sources) {
      const text = await source();
      if (typeof text === "string" && hash("sha256", text) === digest) return this.#add(digest, text);
    }
    throw new MeshError("UNAVAILABLE", `No node that is up has sent the program of the job ${name}`);
  }

  /** Removes the programs that none of these jobs names. */
  async keepOnly(jobs: () => readonly StandingJob[]): Promise<void> {
    const needed = () => new Set([...this.#saving, ...jobs()].map(({ programDigest }) => programDigest));
    const kept = needed();
    for (const digest of this.#byDigest.keys()) if (!kept.has(digest)) this.#byDigest.delete(digest);
    await this.#components.texts?.removeExcept(needed);
  }

  /** With the file, the resource store can still rebuild a damaged job database on a node that is alone. */
  async #add(digest: string, text: string): Promise<void> {
    const program = programOf(parseInput(jobSpecSchema, parseJson(text), "job"));
    await this.#components.texts?.add(digest, text);
    this.#byDigest.set(digest, program);
  }
}

function programOf({ command, env, image, inputs, outputs, script }: Program): Program {
  return { command, env, inputs, outputs, ...(image && { image }), ...(script && { script }) };
}

function textOf(program: Program): string {
  return JSON.stringify(programOf(program));
}
