// Schedulers with their real store, on a simulated runner and with locks in memory.
import type { Database } from "@pi-controller/database";
import type { FeatureContext, SignedRecord } from "@pi-controller/feature";
import type { Conflict } from "@pi-controller/feature/conflicts";
import { ForgedEdits, type PeerParts, type StartOptions, TestMesh } from "@pi-controller/feature/testing";
import { encodeJson } from "@pi-controller/mesh";
import { backgroundService, sleep } from "@pi-controller/runtime";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import type { NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import { getJob, listRuns, submitJob } from "../contract/jobs.ts";
import { jobResource } from "../contract/resource.ts";
import type { Job, JobDetails, Run } from "../contract/views.ts";
import { openJobDatabase } from "../history/database.ts";
import { manifest } from "../manifest.ts";
import type { Method } from "../messages.ts";
import type { RunRequest } from "../runner/runner.ts";
import type { Scheduler, SchedulerPorts } from "../scheduler.ts";
import { createScheduler } from "./create-scheduler.ts";
import { MemoryLocks } from "./memory-locks.ts";
import { type Behaviour, defaultBehaviour, SimulatedRunner } from "./simulated-runner.ts";

export const MIB = 2 ** 20;

/** A node's runs and job database, which outlive its peer. */
interface Machine {
  readonly runner: SimulatedRunner;
  /** Replace the defaults from the next start of its peer. */
  ports: Partial<SchedulerPorts>;
  database?: Database;
  readonly texts: Map<string, string>;
}

/** A process that a runner has started. */
interface Started {
  readonly node: string;
  readonly request: RunRequest;
  /** By the wall clock. */
  readonly at: string;
  /** The other processes of the same job that were alive at that moment. */
  readonly overlaps: number;
}

interface BootOptions extends StartOptions {
  /** How long the peer is reachable before its scheduler starts. */
  readonly startupMs?: number;
}

type Jobs = ReturnType<typeof createScheduler> & {
  /** Resolves once the peer has ended and its scheduler has stopped watching the runner. */
  readonly detached: Promise<void>;
};

export class JobMesh extends TestMesh<typeof manifest, { readonly jobs: Jobs }> {
  readonly locks = new MemoryLocks(this.clock);
  readonly started: Started[] = [];
  /** The simulated behaviour of commands. */
  behaviourOf: (request: RunRequest) => Behaviour = defaultBehaviour;
  readonly #machines = new Map<NodeId, Machine>();
  readonly #cutOff = new Set<NodeId>();
  #startupMs = 0;

  private constructor(startMs: number) {
    super({
      manifests: [manifest],
      startMs,
      links: { latencyMs: 2 },
      connectsNodes: false,
      features: (context, peer) => ({ jobs: this.#createJobs(context, peer) }),
    });
  }

  /** @param at the wall clock at the start */
  static async start(names: readonly string[], at = "2026-01-01T00:00:00Z"): Promise<JobMesh> {
    const mesh = new JobMesh(Date.parse(at));
    await mesh.add(...names.map((name, index) => ({ name, id: sampleNodeId(index + 1), joinedAtMs: 0 })));
    return mesh;
  }

  /** The standing jobs in the mesh document of the first node that runs, or else of the first node. */
  get edits(): ForgedEdits {
    const node = this.nodes.find(({ id }) => this.isRunning(id)) ?? this.node(sampleNodeId(1));
    return new ForgedEdits(node, jobResource.kind);
  }

  async signedRecords(at = "pi-a"): Promise<readonly SignedRecord[]> {
    return (await this.peer(at).features.jobs.signedRecords?.[0]?.list()) ?? [];
  }

  async conflicts(at: string): Promise<readonly Conflict[]> {
    return (await this.peer(at).features.jobs.conflicts?.()) ?? [];
  }

  machine(name: string): Machine {
    const { id } = this.node(name);
    const machine = this.#machines.get(id) ?? { runner: this.#createRunner(id), ports: {}, texts: new Map() };
    this.#machines.set(id, machine);
    return machine;
  }

  scheduler(name: string): Scheduler {
    return this.peer(name).features.jobs.scheduler;
  }

  submit(spec: z.input<typeof submitJob.input>, at?: string): Promise<Job> {
    return this.call(submitJob, spec, { at });
  }

  job(id: string, at?: string): Promise<JobDetails> {
    return this.call(getJob, { id }, { at });
  }

  /** Oldest first. */
  async runs(id: string, at?: string): Promise<Run[]> {
    return (await this.call(listRuns, { id, limit: 200 }, { at })).items.toReversed();
  }

  /** Sends a raw request, as a misbehaving node could. */
  send(from: string, to: string, method: Method, payload: object): Promise<Uint8Array> {
    const { network } = this.peer(from);
    return this.run(network.request(this.node(to).id, method, encodeJson(payload), { timeoutMs: 10_000 }));
  }

  /** Like `start`, but advances the clock through a slow startup. */
  async boot(name: string, { startupMs = 0, ...options }: BootOptions = {}): Promise<void> {
    this.#startupMs = startupMs;
    const started = this.start(name, options);
    this.#startupMs = 0;
    if (startupMs > 0) await this.clock.advance(startupMs);
    await started;
  }

  /** Crashes a node's peer, and waits until its scheduler has stopped. Its runs go on. */
  async kill(name: string): Promise<void> {
    const { detached } = this.peer(name).features.jobs;
    this.crash(name);
    await detached;
  }

  /** Also ends the node's runs. */
  override powerOff(name: string): void {
    super.powerOff(name);
    this.machine(name).runner.powerOff();
  }

  /** Cuts a node off from all others and from the voters, or reconnects it. */
  setCutOff(name: string, isCutOff: boolean): void {
    this.#cutOff[isCutOff ? "add" : "delete"](this.node(name).id);
    this.partition(...[...this.#cutOff].map((id) => [id]));
  }

  /** Copies a node's card with its job database. @returns writes the copy back; the node must be off */
  copyCard(name: string): () => void {
    const machine = this.machine(name);
    const restoreDocuments = this.node(name).copyCard();
    const tables = ["jobs", "runs", "spent_jobs", "witnessed_runs"].map((table) => ({
      table,
      rows: machine.database?.all(`SELECT * FROM ${table}`) ?? [],
    }));
    return () => {
      restoreDocuments();
      const database = openJobDatabase(":memory:");
      for (const { rows, table } of tables) {
        for (const values of rows.map(Object.values))
          database.run(`INSERT INTO ${table} VALUES (${values.map(() => "?").join()})`, ...values);
      }
      machine.database = database;
    };
  }

  #createJobs(context: FeatureContext<typeof manifest>, { node, signal }: PeerParts): Jobs {
    const machine = this.machine(node.id);
    const jobs = createScheduler(
      // The runner and the locks outlive a peer, and their deadlines are on this monotonic clock.
      { ...context, clock: this.clock },
      {
        database: {
          exists: () => machine.database !== undefined,
          open: () => (machine.database ??= openJobDatabase(":memory:")),
        },
        locks: this.locks.portFor(() => !this.#cutOff.has(node.id) && !signal.aborted),
        runner: machine.runner,
        texts: {
          read: async (digest) => machine.texts.get(digest),
          add: async (digest, text) => void machine.texts.set(digest, text),
          async removeExcept(needed) {
            for (const digest of machine.texts.keys())
              if (!needed().has(digest)) machine.texts.delete(digest);
          },
        },
        oldCopy: { forgottenUntilMs: () => 0 },
        ...machine.ports,
      },
    );
    // A crash stops no services, so the scheduler would go on recording the ends of runs.
    const detached = new Promise<void>((resolve) => {
      signal.addEventListener("abort", () => resolve(jobs.scheduler.stop()));
    });
    const startupMs = this.#startupMs;
    const delay = backgroundService("slow start", () => sleep(this.clock, startupMs));
    return { ...jobs, detached, services: [...(startupMs > 0 ? [delay] : []), ...(jobs.services ?? [])] };
  }

  #createRunner(id: NodeId): SimulatedRunner {
    const jobOf = ({ env }: RunRequest): string | undefined => env?.["PI_CONTROLLER_JOB_ID"];
    return new SimulatedRunner(this.clock, {
      behaviourOf: (request) => this.behaviourOf(request),
      onStart: (request) => {
        const alive = [...this.#machines.values()].flatMap(({ runner }) => runner.running);
        const overlaps = alive.filter((each) => each !== request && jobOf(each) === jobOf(request)).length;
        const at = new Date(this.clock.now()).toISOString();
        this.started.push({ node: this.node(id).name, request, at, overlaps });
      },
    });
  }
}
