// A few schedulers in one process, on a virtual clock, with the real dispatcher and store and a simulated network and runner.
import { hash } from "node:crypto";
import type { DatabaseSync } from "node:sqlite";
import type { Collection } from "@pi-controller/document";
import { AddressBook, encodeJson } from "@pi-controller/mesh";
import { SimulatedNetwork } from "@pi-controller/mesh/simulated";
import { type CallContext, Dispatcher, type ProcedureDefinition } from "@pi-controller/procedures";
import {
  Emitter,
  type Logger,
  seededRandom,
  silentLogger,
  sleep,
  startAll,
  type TimeBasis,
  ulidFactory,
} from "@pi-controller/runtime";
import { sampleNodeId, VirtualClock } from "@pi-controller/runtime/testing";
import type { MembershipState, NodeId, NodeView } from "@pi-controller/schema";
import type * as z from "zod";
import { getJob, listRuns, submitJob } from "../contract/jobs.ts";
import type { Job, JobDetails, Run } from "../contract/views.ts";
import { openJobDatabase } from "../history/database.ts";
import type { Method } from "../messages.ts";
import { parseJob, type SignedJob } from "../model/definition.ts";
import type { SchedulerContext } from "../ports.ts";
import type { RunRequest } from "../runner/runner.ts";
import type { Scheduler, SchedulerPorts } from "../scheduler.ts";
import { createScheduler } from "./create-scheduler.ts";
import { MemoryLocks } from "./memory-locks.ts";
import { type Behaviour, defaultBehaviour, SimulatedRunner } from "./simulated-runner.ts";
import { type SignerHistory, testCall, testEvidence } from "./test-users.ts";

export const MIB = 2 ** 20;
const NEVER = new AbortController().signal;

/** A machine. Its disk and its runs outlive its peer. */
export interface TestNode {
  readonly id: NodeId;
  readonly name: string;
  readonly runner: SimulatedRunner;
  labels: Record<string, string>;
  memoryBytes: number;
  ports: Partial<SchedulerPorts>;
  isCutOff: boolean;
  /** What the other nodes believe about it, whatever the truth. */
  seenAs?: MembershipState | undefined;
  joinedAtMs: number;
  /** What its next peer sees in the mesh document until `catchUpMs` after its start. By default it is up to date at once. */
  stale?: { readonly records: readonly SignedJob[]; readonly catchUpMs: number } | undefined;
  database?: DatabaseSync;
  peer?: { dispatcher: Dispatcher; scheduler: Scheduler; network: SchedulerContext["network"] } | undefined;
}

/** A process that a runner has started. */
export interface Started {
  readonly node: string;
  readonly request: RunRequest;
  /** By the wall clock. */
  readonly at: string;
  /** The other processes of the same job that were alive at that moment. */
  readonly overlaps: number;
}

export class TestMesh {
  readonly clock: VirtualClock;
  readonly locks: MemoryLocks;
  readonly nodes: readonly TestNode[];
  readonly started: Started[] = [];
  readonly events: { type: string; node: string; correlationId: string | undefined; data: unknown }[] = [];
  /** Warnings and errors in any node's log. */
  readonly problems: unknown[] = [];
  /** The standing jobs in the mesh document, which all nodes share. */
  readonly records: Collection<SignedJob>;
  readonly signers: SignerHistory = {};
  timeBasis: TimeBasis = "mesh";
  /** What commands do. */
  behaviourOf: (request: RunRequest) => Behaviour = defaultBehaviour;
  readonly #network: SimulatedNetwork;
  readonly #removed = new Set<NodeId>();
  readonly #random = seededRandom(1);
  readonly #membership = new Emitter<NodeId>((error) => void this.problems.push(error));
  readonly #now = (): number => this.clock.now();

  private constructor(names: readonly string[], startMs: number) {
    this.clock = new VirtualClock(startMs);
    this.locks = new MemoryLocks(this.clock);
    this.records = memoryRecords();
    this.#network = new SimulatedNetwork({ clock: this.clock, random: this.#random }, { latencyMs: 2 });
    this.nodes = names.map((name, index) => this.#machine(name, index));
  }

  /** @param at the wall clock at the start */
  static async start(names: readonly string[], at = "2026-01-01T00:00:00Z"): Promise<TestMesh> {
    const mesh = new TestMesh(names, Date.parse(at));
    for (const name of names) await mesh.boot(name);
    return mesh;
  }

  node(name: string): TestNode {
    const node = this.nodes.find((each) => each.name === name || each.id === name);
    if (node === undefined) throw new Error(`There is no node ${name}`);
    return node;
  }

  /** Calls a procedure, and lets time pass until it has answered. */
  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    { at, context = testCall("admin", this.#now) }: { at?: string | undefined; context?: CallContext } = {},
  ): Promise<z.output<Output>> {
    return this.settle(this.#peer(at).dispatcher.call(definition, input, context));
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

  /** Sends a request as a node could that does not follow the protocol. */
  send(from: string, to: string, method: Method, payload: object): Promise<Uint8Array> {
    const { network } = this.#peer(from);
    return this.settle(network.request(this.node(to).id, method, encodeJson(payload), { timeoutMs: 10_000 }));
  }

  async settle<Result>(work: Promise<Result>): Promise<Result> {
    let isSettled = false;
    void work.catch(() => undefined).then(() => (isSettled = true));
    await this.clock.advance(0);
    for (let stepMs = 1; !isSettled; stepMs = Math.min(stepMs + 1, 100)) await this.clock.advance(stepMs);
    return work;
  }

  /** Ends a node's peer without a word. Its runs go on. */
  async kill(name: string): Promise<void> {
    const node = this.node(name);
    const { scheduler } = this.#peer(name);
    node.peer = undefined;
    this.#network.kill(node.id);
    await scheduler.stop();
    this.#membership.emit(node.id);
  }

  async powerOff(name: string): Promise<void> {
    await this.kill(name);
    this.node(name).runner.powerOff();
  }

  /** Copies a node's job database. @returns writes the copy back; the node must be off */
  copyCard(name: string): () => void {
    const node = this.node(name);
    const tables = ["jobs", "runs", "spent_jobs", "witnessed_runs"].map((table) => ({
      table,
      rows: node.database?.prepare(`SELECT * FROM ${table}`).all() ?? [],
    }));
    return () => {
      const database = openJobDatabase(":memory:");
      for (const { rows, table } of tables) {
        for (const values of rows.map(Object.values))
          database.prepare(`INSERT INTO ${table} VALUES (${values.map(() => "?").join()})`).run(...values);
      }
      node.database = database;
    };
  }

  /** Powers a node off, and ends its membership. */
  async remove(name: string): Promise<void> {
    this.#removed.add(this.node(name).id);
    await this.powerOff(name);
  }

  /** Cuts a node off from all others and from the voters, or reconnects it. */
  setCutOff(name: string, isCutOff: boolean): void {
    const node = this.node(name);
    node.isCutOff = isCutOff;
    for (const { id } of this.nodes.filter((each) => each !== node)) {
      if (isCutOff) this.#network.cut(node.id, id);
      else this.#network.heal(node.id, id);
    }
    for (const { id } of this.nodes) this.#membership.emit(id);
  }

  /** Starts a node's peer. @param startupMs how long it is reachable before its scheduler starts */
  async boot(name: string, startupMs = 0): Promise<void> {
    const node = this.node(name);
    const note = (fields: object, message: string): void => void this.problems.push({ ...fields, message });
    const logger: Logger = { ...silentLogger, warn: note, error: note };
    const addressBook = new AddressBook();
    for (const { id } of this.nodes) addressBook.add(id, [this.#network.addressOf(id)]);
    const { network } = this.#network.createPeer(node.id, { addressBook, logger });
    const base = {
      clock: this.clock,
      random: this.#random,
      logger,
      network,
      evidence: testEvidence(this.#now, this.signers),
      signer: testSigner(node.id),
    };
    const view = this.#viewFrom(node);
    const dispatcher = new Dispatcher({
      ...base,
      nodes: view.membership,
      audit: { record: () => undefined },
    });
    const { procedures, scheduler, services } = createScheduler(
      {
        ...base,
        ...view,
        ...this.#documentsOf(node),
        calls: dispatcher,
        newId: ulidFactory(base),
        now: this.#now,
      },
      {
        database: {
          exists: () => node.database !== undefined,
          open: () => (node.database ??= openJobDatabase(":memory:")),
        },
        locks: this.locks.portFor(() => !node.isCutOff && node.peer?.network === network),
        runner: node.runner,
        oldCopy: { forgottenUntilMs: () => 0 },
        ...node.ports,
      },
    );
    dispatcher.add(procedures);
    dispatcher.serve();
    node.peer = { dispatcher, scheduler, network };
    await network.start(NEVER);
    if (startupMs > 0) await this.clock.advance(startupMs);
    await startAll(services, NEVER);
    this.#membership.emit(node.id);
  }

  #peer(name: string | undefined): NonNullable<TestNode["peer"]> {
    const { peer } =
      name === undefined ? (this.nodes.find((node) => node.peer && !node.isCutOff) ?? {}) : this.node(name);
    if (peer === undefined) throw new Error(`No peer is running on ${name ?? "any node"}`);
    return peer;
  }

  #machine(name: string, index: number): TestNode {
    const onStart = (request: RunRequest): void => {
      const jobOf = ({ env }: RunRequest): string | undefined => env?.["PI_CONTROLLER_JOB_ID"];
      const alive = this.nodes.flatMap(({ runner }) => runner.running);
      const overlaps = alive.filter((each) => each !== request && jobOf(each) === jobOf(request)).length;
      this.started.push({ node: name, request, at: new Date(this.clock.now()).toISOString(), overlaps });
    };
    const runner = new SimulatedRunner(this.clock, {
      onStart,
      behaviourOf: (request) => this.behaviourOf(request),
    });
    return {
      id: sampleNodeId(index + 1),
      name,
      runner,
      labels: {},
      memoryBytes: 1_024 * MIB,
      ports: {},
      isCutOff: false,
      joinedAtMs: 0,
    };
  }

  #documentsOf({ stale }: TestNode): Pick<SchedulerContext, "caughtUp" | "documents"> {
    const contextOf = (records: Collection<SignedJob>, caughtUp: Promise<void>) => ({
      caughtUp,
      documents: { mesh: { collection: () => records as never } },
    });
    if (stale === undefined) return contextOf(this.records, Promise.resolve());
    const own = memoryRecords();
    const copy = (records: readonly SignedJob[]): void => {
      for (const record of records) void own.put(parseJob(record).id, record);
    };
    copy(stale.records);
    return contextOf(
      own,
      sleep(this.clock, stale.catchUpMs).then(() => copy(this.records.all())),
    );
  }

  #viewFrom(self: TestNode): Pick<SchedulerContext, "events" | "membership" | "nodes" | "roster" | "trust"> {
    const stateOf = (id: NodeId): MembershipState => {
      const node = this.node(id);
      if (node === self) return "alive";
      return node.seenAs ?? (node.peer !== undefined && !node.isCutOff && !self.isCutOff ? "alive" : "dead");
    };
    const members = (): TestNode[] => this.nodes.filter(({ id }) => !this.#removed.has(id));
    const known = {
      all: () => members().map(({ id }) => id),
      nameOf: (id: NodeId) => members().find((node) => node.id === id)?.name ?? id,
    };
    return {
      nodes: { ...known, self: self.id, isAlive: (id) => stateOf(id) === "alive" },
      membership: {
        ...known,
        stateOf,
        observe: (listener) => this.#membership.on(listener),
      },
      roster: {
        all: () => this.nodes.map(nodeView),
        get: (id) => ({ value: nodeView(this.node(id)), revision: "1" }),
      },
      trust: {
        clock: { status: () => ({ basis: this.timeBasis, behindByMs: 0 }) },
        view: {
          members: new Map(
            this.nodes.map(({ id, joinedAtMs }) => [id, { issuedAt: new Date(joinedAtMs).toISOString() }]),
          ),
        },
      },
      events: {
        emit: (type, { correlationId, data, node }) =>
          void this.events.push({ type, node: known.nameOf(node), correlationId, data }),
        subscribe: () => () => undefined,
      },
    };
  }
}

export function testSigner(self: NodeId): SchedulerContext["signer"] {
  const sign = (node: NodeId, bytes: Uint8Array): Buffer =>
    hash("sha512", Buffer.concat([Buffer.from(node), bytes]), "buffer");
  return {
    sign: (bytes) => sign(self, bytes),
    verify: (node, bytes, signature) => sign(node, bytes).equals(signature),
  };
}

/** Only the fields that the scheduler reads. */
function nodeView({ id, labels, memoryBytes, name }: TestNode): NodeView {
  const board = { architecture: "arm64", cpuCores: 4, memoryBytes, i2cBuses: [1], spiDevices: [] };
  return { id, name, labels, board, metrics: { value: null } } as unknown as NodeView;
}

function memoryRecords(): Collection<SignedJob> {
  const records = new Map<string, SignedJob>();
  const changes = new Emitter<[]>((error) => {
    throw error;
  });
  return {
    get: (id) => records.get(id),
    all: () => [...records.values()],
    async put(id, value) {
      records.set(id, value);
      changes.emit([]);
    },
    async delete(id) {
      records.delete(id);
      changes.emit([]);
    },
    observe: (listener) => changes.on(listener),
  };
}
