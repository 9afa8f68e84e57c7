import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  type ClusterImpact,
  type Clusters,
  clustersFeature,
  type K3sReleases,
} from "@pi-controller/clusters";
import { manifest } from "@pi-controller/clusters/manifest";
import { type K3sClient, type K3sFiles, k3sActions } from "@pi-controller/clusters/root";
import type { WritableDocument } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import { MemoryEdits, memoryState, TestRecoveryKeys, TestSignatures } from "@pi-controller/feature/testing";
import { type Host, hostActions } from "@pi-controller/hosts";
import { SimulatedMachine } from "@pi-controller/hosts/simulated";
import { simulatedSigner } from "@pi-controller/mesh/simulated";
import type { OperationPlan, Operations, OperationView } from "@pi-controller/operations";
import type { CallContext, ProcedureDefinition } from "@pi-controller/procedures";
import {
  type Clock,
  silentLogger,
  startAll,
  stopAll,
  systemClock,
  systemRandom,
} from "@pi-controller/runtime";
import {
  type Board,
  type Labels,
  MeshError,
  type MeshEvent,
  type NodeId,
  type NodeView,
} from "@pi-controller/schema";
import type * as z from "zod";
import { buildK3sStandIn } from "../k3s/build.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import type { HurriedClock } from "./hurried-clock.ts";
import { REAL_CONTROL_PLANE } from "./kubernetes-tools.ts";
import { memoryDocument } from "./memory-documents.ts";
import type { Cleanup } from "./peer-process.ts";
import { PlayedBackups } from "./played-backups.ts";
import { boardOf } from "./played-board.ts";
import { type Answer, PlayedOperations } from "./played-operations.ts";
// Preloaded: a lazy import takes real time, during which the hurried clock would run ahead.
import "../../packages/features/clusters/src/change-clusters.ts";
import "../../packages/features/clusters/src/root/k3s-snapshots.ts";
import "../../packages/features/clusters/src/root/k3s-template.ts";
import "../../packages/features/clusters/src/root/k3s-volumes.ts";
import "../../packages/features/clusters/src/root/prune-snapshots.ts";
import "../../packages/features/clusters/src/root/remove-k3s.ts";
import "../../packages/features/clusters/src/root/set-up-k3s.ts";
import "../../packages/features/clusters/src/steps/check-machine.ts";
import "../../packages/features/clusters/src/templates/template-store.ts";
import "../../packages/features/clusters/src/upkeep/follow-mesh.ts";
import "../../packages/features/clusters/src/upkeep/removed-nodes.ts";

export interface PlayedMachine {
  readonly node: NodeId;
  readonly host: Host & K3sClient;
  /** Its root directory. */
  readonly root: string;
  readonly address: string;
  /** Tests may change it. */
  readonly board: Board;
  readonly own: WritableDocument;
  readonly clusters: Clusters;
  readonly systemctl: (...args: readonly string[]) => Promise<unknown>;
  /** Injects a fault; see `hostFaults`. */
  readonly fault: (text: string) => void;
  /** Variables of the stand-in, from its next start on. */
  readonly setVariables: (variables: Readonly<Record<string, string>>) => void;
  /** Keeps its peer's background timers from firing, until the returned function is called. Steps are not affected. */
  readonly holdTimers: () => () => void;
  /** The events that its clusters feature has emitted. */
  readonly events: readonly Pick<MeshEvent, "data" | "type">[];
}

export interface PlayedMeshOptions {
  /** Names of machines, and what is special about their boards. */
  readonly machines: Readonly<Record<string, Partial<Board>>>;
  readonly versions?: readonly string[];
  /** Whether servers run the real API server, kine and etcd, which needs `capabilities.kubernetes`. */
  readonly hasRealControlPlane?: boolean;
}

interface NewMachine {
  readonly name: string;
  readonly directory: string;
  readonly special: Partial<Board>;
  readonly releases: K3sReleases;
  readonly variables: Readonly<Record<string, string>>;
}

/**
 * Simulated machines that run the stand-in for K3s, with the real cluster steps and procedures. Documents and operations
 * are faked in this process.
 */
export class PlayedMesh {
  readonly mesh = memoryDocument();
  readonly machines = new Map<string, PlayedMachine>();
  readonly operations: PlayedOperations;
  /** Shared by all machines. */
  readonly clock: HurriedClock;
  readonly #answers = new Map<NodeId, Map<string, Answer>>();
  /** By node and method. */
  readonly #handlers = new Map<string, Parameters<FeatureContext["network"]["handle"]>[1]>();
  /** The run of each operation that was started. */
  readonly #runs = new Map<string, Promise<void>>();
  readonly #plans: { readonly plan: OperationPlan; state: OperationView["state"] }[] = [];
  /** The URLs that nodes announce. They have none unless a test serves their port. */
  readonly apiUrls = new Map<NodeId, readonly string[]>();
  /** Nodes that are down. */
  readonly away = new Set<NodeId>();
  readonly backups: PlayedBackups;
  /** The mesh's virtual address, and what installing keepalived on a machine does. */
  readonly address: { current?: string | undefined; install: (name: string) => void } = {
    install: () => undefined,
  };
  /** What plans have asked about the pins and apps that they affect. */
  readonly impacts: ClusterImpact[] = [];
  readonly #labels = new Map<string, Labels>();
  readonly #rosterListeners = new Set<() => void>();
  readonly #trustListeners = new Set<() => void>();
  readonly #trust = {
    view: { revocations: new Map<NodeId, unknown>() },
    observe: (listener: () => void) => {
      this.#trustListeners.add(listener);
      return () => void this.#trustListeners.delete(listener);
    },
  };

  private constructor(operations: PlayedOperations, directory: string) {
    this.operations = operations;
    this.clock = operations.clock;
    this.backups = new PlayedBackups(directory);
  }

  static async start(
    cleanup: Cleanup,
    { machines, versions = ["v1.37.2+k3s1"], hasRealControlPlane = false }: PlayedMeshOptions,
  ): Promise<PlayedMesh> {
    const directory = cleanup.temporaryDirectory();
    const files = new Map<string, K3sFiles>();
    for (const version of versions) files.set(version, await buildFiles(directory, version));
    const nodes = new Map();
    const mesh = new PlayedMesh(new PlayedOperations(nodes), directory);
    for (const [name, special] of Object.entries(machines)) {
      const machine = await mesh.#add(cleanup, {
        name,
        directory,
        special,
        releases: releasesOf(files),
        variables: hasRealControlPlane ? REAL_CONTROL_PLANE : {},
      });
      nodes.set(machine.node, { actions: machine.actions, answers: mesh.#answers.get(machine.node) });
    }
    return mesh;
  }

  /** @param name as it was given to `start` */
  machine(name: string): PlayedMachine {
    const found = this.machines.get(name);
    if (found === undefined) throw new Error(`There is no machine ${name}`);
    return found;
  }

  /** Replaces a node's labels in the mesh. */
  label(name: string, labels: Labels): void {
    this.#labels.set(name, labels);
    for (const listener of this.#rosterListeners) listener();
  }

  /** Revokes a node. Unlike a real peer, its own does not stop by itself. */
  revoke(name: string): void {
    this.#trust.view.revocations.set(this.machine(name).node, {});
    for (const listener of this.#trustListeners) listener();
  }

  /** Calls a procedure as an admin, at the first machine. */
  async call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    context = admin,
  ): Promise<z.output<Output>> {
    const parsed = definition.input.parse(input);
    const node = definition.at?.(parsed) ?? [...this.machines.values()][0]?.node;
    const machine = [...this.machines.values()].find((it) => it.node === node);
    const found = machine?.clusters.procedures.find((it) => it.definition.name === definition.name);
    if (found === undefined || this.away.has(node ?? ""))
      throw new MeshError("UNAVAILABLE", `${node} is away`);
    return definition.output.parse(await found.run(parsed, context));
  }

  /** Waits until an operation has ended. @throws the error of its failed step */
  async ended({ operation }: { readonly operation: OperationView }): Promise<void> {
    await this.#runs.get(operation.id);
  }

  async #add(cleanup: Cleanup, { name, directory, special, releases, variables }: NewMachine) {
    const dataDirectory = join(directory, name);
    const board = boardOf(name, special);
    const service = new SimulatedMachine(
      { clock: systemClock(), logger: silentLogger, board: async () => board },
      { dataDirectory, version: "0.1.0", allowList: [hostActions, k3sActions] },
    );
    const { rootClient } = service;
    const host = { ...rootClient(hostActions), ...rootClient(k3sActions) };
    const { address, faultFile, root } = service.place;
    prepareForStandIn(dataDirectory, variables);
    await service.start();
    cleanup.add(() => service.stop());
    const node = `node-${name}-0000`;
    const own = memoryDocument();
    this.#answers.set(node, new Map());
    const events: Pick<MeshEvent, "data" | "type">[] = [];
    const { clock, holdTimers } = holdable(this.clock);
    const components = {
      host,
      rootClient,
      nodes: {
        self: node,
        nameOf: (id: NodeId) => this.#byNode(id)?.[0] ?? id,
        all: () =>
          [...this.machines.values()]
            .map((it) => it.node)
            .filter((id) => !this.#trust.view.revocations.has(id)),
        isAlive: (id: NodeId) => !this.away.has(id),
      },
      roster: this.#rosterAt(node, name),
      boardOf: () => board,
      siteOf: () => "",
      isSimulated: true,
      apiUrlsOf: (id: NodeId) => this.apiUrls.get(id) ?? [],
      hostNames: () => [`${name}.local`],
      timeZone: () => undefined,
      location: () => undefined,
      observePlace: () => () => {},
      documents: {
        mesh: this.mesh,
        own,
        node: (id: NodeId) => (id === node ? own : (this.#byNode(id)?.[1].own ?? memoryDocument())),
      },
      operations: this.#operationsAt(node),
      network: this.#networkAt(node),
      signatures: users.forNode(),
      ownEdits: new MemoryEdits(),
      recoveryKeys: new TestRecoveryKeys(),
      signer: simulatedSigner(node),
      membership: { observe: () => () => {} },
      evidence: { verify: async () => admin.requester },
      trust: this.#trust,
      calls: this,
      events: {
        emit: (type: string, { data }: { readonly data: MeshEvent["data"] }) =>
          void events.push({ type, data }),
      },
      now: () => clock.now(),
      paths: { stagedManifest: join(dataDirectory, "manifest") },
      state: memoryState(manifest),
      vault: { seal: (text: string) => text, open: (sealed: string) => sealed },
      caughtUp: Promise.resolve(),
      clock,
      random: systemRandom(),
      logger: silentLogger,
      newId: () => `01KCWQ7M1V${String(++this.#ids).padStart(16, "0")}`,
    };
    const ports = this.#portsAt(name, board, releases);
    const context = components as unknown as Parameters<typeof clustersFeature>[0];
    const clusters = clustersFeature(context, ports, { buildDateMs: Date.parse("2026-01-01") });
    const services = [...(clusters.storageServices ?? []), ...clusters.services];
    await startAll(services, new AbortController().signal);
    cleanup.add(() => stopAll(services));
    const actions = new Map(clusters.actions.map((action) => [action.name, action]));
    const fault = (text: string) => writeFileSync(faultFile, text);
    const setVariables = (more: Readonly<Record<string, string>>) =>
      prepareForStandIn(dataDirectory, { ...variables, ...more });
    const machine = {
      node,
      host,
      root,
      address,
      board,
      own,
      clusters,
      systemctl: (...args: readonly string[]) => service.access.run("systemctl", args),
      fault,
      setVariables,
      holdTimers,
      actions,
      events,
    };
    this.machines.set(name, machine);
    return machine;
  }

  #ids = 0;

  #rosterAt(node: NodeId, name: string): Pick<FeatureContext["roster"], "all" | "observe"> {
    return {
      all: () => [
        {
          id: node,
          labels: this.#labels.get(name) ?? {},
          board: null,
          metrics: { value: null },
        } as NodeView,
      ],
      observe: (listener: () => void) => {
        this.#rosterListeners.add(listener);
        return () => void this.#rosterListeners.delete(listener);
      },
    };
  }

  #portsAt(name: string, board: Board, releases: K3sReleases): Parameters<typeof clustersFeature>[1] {
    return {
      releases,
      detectBoard: async () => board,
      backups: () => this.backups,
      virtualAddress: () => this.address.current,
      addressSetup: {
        canMove: () => this.address.current !== undefined,
        check: async () => undefined,
        sign: async (wanted: string) => wanted,
        set: async (wanted: string) => void (this.address.current = wanted),
        unset: async () => void (this.address.current = undefined),
        install: async () => this.address.install(name),
      },
      impactRemarks: async (impact: ClusterImpact) => {
        this.impacts.push(impact);
        return [];
      },
      deviceRemarks: async () => [],
    };
  }

  #byNode(node: NodeId): readonly [string, PlayedMachine] | undefined {
    return [...this.machines].find(([, machine]) => machine.node === node);
  }

  #networkAt(self: NodeId): FeatureContext["network"] {
    return {
      self,
      handle: (method, handler) => {
        this.#handlers.set(`${self} ${method}`, handler);
        return () => void this.#handlers.delete(`${self} ${method}`);
      },
      request: async (node, method, payload, { timeoutMs }) => {
        const handler = this.#handlers.get(`${node} ${method}`);
        if (handler === undefined || this.away.has(node))
          throw new MeshError("UNAVAILABLE", `${node} is away`);
        return handler({ from: self, payload, signal: AbortSignal.timeout(timeoutMs) });
      },
    };
  }

  #operationsAt(node: NodeId): Operations {
    const running = new Map<string, OperationView>();
    const view = (plan: OperationPlan, state: OperationView["state"]): OperationView => ({
      ...plan,
      id: `01KCWQ7M1V${String(++this.#ids).padStart(16, "0")}`,
      state,
      progress: 0,
      by: "ada",
      createdAt: new Date().toISOString(),
      endedAt: null,
      steps: [],
      remarks: [...plan.remarks],
      problem: null,
      cancellable: true,
      coordinator: node,
    });
    return {
      preview: (plan) => view(plan, "planned"),
      start: async (plan) => {
        const operation = view(plan, "running");
        running.set(operation.id, operation);
        const entry = { plan, state: operation.state };
        this.#plans.push(entry);
        const run = this.operations
          .run(plan)
          .then(
            () => void (entry.state = "done"),
            (error: unknown) => {
              entry.state = "failed";
              throw error;
            },
          )
          .finally(() => running.delete(operation.id));
        run.catch(() => undefined);
        this.#runs.set(operation.id, run);
        return operation;
      },
      startScheduled: () => Promise.reject(new Error("This mesh runs no schedules")),
      checkScheduled: () => () => undefined,
      list: ({ state }) => {
        const items = [...running.values()].filter((it) => it.state === state);
        return { items, total: items.length, nextCursor: null };
      },
      plans: (kind) => this.#plans.filter(({ plan }) => plan.kind === kind),
      get: () => unused(),
      cancel: () => unused(),
      handle: (question, answer) => {
        const answers = this.#answers.get(node);
        answers?.set(question, answer);
        return () => answers?.delete(question);
      },
    };
  }
}

/** Wraps a clock so that timers which become due can be kept waiting. */
function holdable(inner: Clock): Pick<PlayedMachine, "holdTimers"> & { readonly clock: Clock } {
  let held: Set<() => void> | undefined;
  return {
    clock: {
      now: () => inner.now(),
      monotonic: () => inner.monotonic(),
      setTimer(callback, delayMs) {
        const fire = () => callback();
        const timer = inner.setTimer(() => (held === undefined ? fire() : void held.add(fire)), delayMs);
        return {
          cancel() {
            timer.cancel();
            held?.delete(fire);
          },
        };
      },
    },
    holdTimers() {
      const due = new Set<() => void>();
      held = due;
      return () => {
        held = undefined;
        for (const fire of due) fire();
      };
    },
  };
}

function unused(): never {
  throw new Error("Clusters do not use this");
}

const admin: CallContext = {
  requester: { userName: "ada", userId: "ada", refusal: () => undefined },
  correlationId: "test",
  idempotencyKey: undefined,
  timeoutMs: 10_000,
  evidence: async () => "ada",
  signIntent: async (digest) => `ada/${digest}`,
};

const users = new TestSignatures();

async function buildFiles(directory: string, version: string): Promise<K3sFiles> {
  const path = join(directory, `k3s-${version}`);
  await buildK3sStandIn({ file: path, version });
  return { version, program: { path, sha256: hashOf(path) }, images: null };
}

function hashOf(path: string): string {
  return createHash("sha256").update(readFileSync(path)).digest("hex");
}

function releasesOf(files: ReadonlyMap<string, K3sFiles>): K3sReleases {
  const provide = async (version: string) => {
    const found = files.get(version);
    if (found === undefined) throw new MeshError("FAILED_PRECONDITION", `Nobody has K3s ${version}`);
    return found;
  };
  return {
    newest: async () => [...files.keys()].at(-1) as string,
    check: async (version) => {
      await provide(version);
    },
    has: () => false,
    provide,
  };
}
