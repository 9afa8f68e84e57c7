import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LinkConditions, SimulatedNetwork } from "@pi-controller/mesh/simulated";
import type { CallContext, ProcedureDefinition } from "@pi-controller/procedures";
import { nodesCollection } from "@pi-controller/roster";
import {
  type Logger,
  type Random,
  seededRandom,
  silentLogger,
  type Unsubscribe,
} from "@pi-controller/runtime";
import type { VirtualClock } from "@pi-controller/runtime/testing";
import {
  accessModelOf,
  type Manifest,
  type MembershipState,
  type MeshEvent,
  type NodeId,
  rulesAllow,
} from "@pi-controller/schema";
import { onTestFinished } from "vitest";
import type * as z from "zod";
import type { FeatureContext } from "../index.ts";
import { advanceUntil, createTestClock } from "./test-clock.ts";
import { TestLiveness } from "./test-liveness.ts";
import { TestNode } from "./test-node.ts";
import { type Features, type PeerParts, type StartOptions, TestPeer } from "./test-peer.ts";
import { describeNode, type NodeDescription } from "./test-roster.ts";
import { TestSignatures } from "./test-signatures.ts";
import { TestTrust } from "./test-trust.ts";

export interface TestMeshOptions<Declared extends Manifest, Each extends Features> {
  /** The first gives the context its types. The others add their resources and events. */
  readonly manifests: readonly [Declared, ...Manifest[]];
  /** Called at each start of a node. */
  readonly features: (context: FeatureContext<Declared>, peer: PeerParts) => Each;
  /** Unix time in ms; 2026-01-01 by default. */
  readonly startMs?: number;
  readonly seed?: number;
  readonly links?: Partial<LinkConditions>;
  /** Gives each node a real `FileStore`. */
  readonly hasFiles?: boolean;
  /** With false, only requests open connections, so gossip may reach nobody. By default all pairs connect. */
  readonly connectsNodes?: boolean;
  /** With false, records spread only by `mergeDocuments`. */
  readonly syncsDocuments?: boolean;
}

export interface NodeOptions extends NodeDescription {
  readonly name: string;
  /** `node-id-NAME` by default. */
  readonly id?: NodeId;
  /** Unix time in ms; now by default. */
  readonly joinedAtMs?: number;
}

export interface CallOptions {
  /** The node to which the user is connected. By default it is the first that runs, preferably outside of any partition. */
  readonly at?: string | undefined;
  /** By default ada. `operator` and `monitor` have the roles of those names, and all others have all rights. */
  readonly user?: string;
  readonly context?: Partial<CallContext>;
}

/** A warning or an error in a node's log. */
interface Problem {
  readonly node: string;
  readonly level: "warn" | "error";
  readonly message: string;
  readonly fields: object;
}

const DIAL_TIMEOUT_MS = 5_000;

/**
 * Nodes that run any set of features on a virtual clock. Methods take a node's name or its id. Only `run`, `call`, `stop` and
 * `restart` advance the clock. The mesh stops when the test ends.
 */
export class TestMesh<Declared extends Manifest, Each extends Features> {
  readonly clock: VirtualClock;
  readonly random: Random;
  /** Membership and documents do not notice the faults that a test sets here. They do notice `partition`. */
  readonly network: SimulatedNetwork;
  readonly users = new TestSignatures();
  readonly trust: TestTrust;
  /** The events that all nodes have emitted. */
  readonly events: MeshEvent[] = [];
  readonly problems: Problem[] = [];
  readonly #options: TestMeshOptions<Declared, Each>;
  readonly #nodes = new Map<NodeId, TestNode>();
  readonly #peers = new Map<NodeId, TestPeer<Each>>();
  readonly #liveness = new TestLiveness((nodes) => {
    for (const peer of this.#peers.values()) peer.updateNodes(nodes);
  });
  #directory: string | undefined;
  #sides: readonly (readonly NodeId[])[] = [];
  #undoPartition: Unsubscribe | undefined;

  constructor(options: TestMeshOptions<Declared, Each>) {
    const accessModel = accessModelOf(options.manifests);
    this.#options = options;
    this.clock = createTestClock(options.startMs);
    this.random = seededRandom(options.seed ?? 1);
    this.network = new SimulatedNetwork(this, options.links);
    this.trust = new TestTrust(this.users, accessModel);
    for (const [role, { rules }] of Object.entries(accessModel.builtInRoles))
      this.users.setRights(role, (access) => rulesAllow(rules, access));
  }

  /** All nodes that were ever added, oldest first. */
  get nodes(): readonly TestNode[] {
    return [...this.#nodes.values()];
  }

  /** The running peers, ordered by the age of their nodes. */
  get peers(): readonly TestPeer<Each>[] {
    return this.nodes.flatMap(({ id }) => this.#peers.get(id) ?? []);
  }

  node(name: string): TestNode {
    const node = this.#nodes.get(name) ?? this.nodes.find((each) => each.name === name);
    if (node === undefined) throw new Error(`There is no node ${name}`);
    return node;
  }

  /** @throws Error if the node is down */
  peer(name: string): TestPeer<Each> {
    const peer = this.#peers.get(this.node(name).id);
    if (peer === undefined) throw new Error(`${name} is not running`);
    return peer;
  }

  isRunning(name: string): boolean {
    return this.#peers.has(this.node(name).id);
  }

  /** Admits nodes, and starts them together. */
  async add(...nodes: readonly (NodeOptions | string)[]): Promise<void> {
    const options = nodes.map((each) => (typeof each === "string" ? { name: each } : each));
    const added = await Promise.all(options.map((each) => this.#admit(each)));
    this.mergeDocuments(added);
    await Promise.all(added.map((id) => this.start(id)));
  }

  /** Changes a node's labels or board. */
  describe(name: string, description: NodeDescription): Promise<void> {
    return describeNode(this.node(name), description);
  }

  /** Starts a node that is down. Wrap it in `run` if a service needs time to start. */
  async start(name: string, options: StartOptions = {}): Promise<void> {
    const node = this.node(name);
    if (this.#peers.has(node.id)) throw new Error(`${name} is already running`);
    const { features, hasFiles = false, manifests } = this.#options;
    node.bootEpoch++;
    const peer = new TestPeer(
      {
        hub: this.network,
        random: this.random,
        liveness: this.#liveness,
        trust: this.trust,
        users: this.users,
        nodes: this.#nodes,
        manifests,
        hasFiles,
        onOnline: () => this.#meetOthers(node.id),
      },
      node,
      { ...options, createFeatures: (parts) => features(parts.contextOf(manifests[0]), parts) },
    );
    peer.eventLog.observe(({ event }) => {
      if (event.source === node.id) this.events.push(event);
    });
    this.#peers.set(node.id, peer);
    this.#liveness.setState(node.id, "alive");
    await peer.start();
  }

  /** Stops a node's services in order. The others see that it has left. */
  async stop(name: string): Promise<void> {
    await this.run(this.peer(name).stopServices());
    this.#end(name, "left");
  }

  async restart(name: string, options?: StartOptions): Promise<void> {
    await this.stop(name);
    await this.start(name, options);
  }

  /** Ends a node's peer without stopping its services. Its timers no longer fire, and requests to it are refused. */
  crash(name: string): void {
    this.#end(name, "dead");
  }

  /** Like `crash`, but requests to it time out. */
  powerOff(name: string): void {
    this.network.powerOff(this.node(name).id);
    this.crash(name);
  }

  /** Powers a node off and revokes it, which also ends the signatures that were made on it. */
  async remove(name: string): Promise<void> {
    const { id } = this.node(name);
    this.powerOff(id);
    this.trust.revoke(id);
    for (const { replica } of this.nodes) replica.forgetNode(id);
    await this.peers[0]?.node.documents.mesh.collection(nodesCollection).delete(id);
  }

  /** What they have signed stays valid. For a theft, use `users.removeAsStolen`. */
  removeUser(user: string): void {
    this.users.removeUser(user);
  }

  /** Separates these groups from each other and from the remaining nodes. Replaces the previous partition. */
  partition(...groups: readonly (readonly string[])[]): void {
    const sides = groups.map((group) => group.map((name) => this.node(name).id));
    this.#sides = sides;
    this.#cutLinks();
    this.#liveness.setSides(sides);
    for (const id of this.#peers.keys()) this.#meetOthers(id);
  }

  heal(): void {
    this.partition();
  }

  /** Makes all nodes, or only the one in `by`, see a node in this state whatever the truth. Undefined ends that. */
  setSeenAs(name: string, state: MembershipState | undefined, { by }: { readonly by?: string } = {}): void {
    this.#liveness.override(this.node(name).id, state, by === undefined ? undefined : this.node(by).id);
  }

  /** Sets all wall clocks, as Unix time in ms. */
  setTime(nowMs: number): void {
    for (const { clock } of [this, ...this.nodes]) clock.jumpTo(nowMs);
  }

  /** Gives these nodes each other's records, even if they are down or separated. */
  mergeDocuments(names: readonly string[] = [...this.#nodes.keys()]): void {
    const [first, ...others] = names.map((name) => this.node(name).replica);
    if (first === undefined) return;
    for (const other of others) first.merge(other.versions());
    const versions = first.versions();
    for (const other of others) other.merge(versions);
  }

  /** Advances the clock until `work` has settled. @throws Error after an hour of virtual time */
  run<Result>(work: Promise<Result>): Promise<Result> {
    return advanceUntil(this.clock, work);
  }

  /** Calls a procedure as a user, and advances the clock until it has returned. */
  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    options?: CallOptions,
  ): Promise<z.output<Output>> {
    return this.run(this.begin(definition, input, options));
  }

  /** Like `call`, but leaves the clock alone. */
  begin<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    options: CallOptions = {},
  ): Promise<z.output<Output>> {
    return this.peer(options.at ?? this.#defaultNode()).dispatcher.call(
      definition,
      input,
      this.caller(options),
    );
  }

  /** The context of a user's call, for code that a test calls directly. */
  caller({ at = this.#defaultNode(), context, user = "ada" }: CallOptions = {}): CallContext {
    const { clock, id } = this.node(at);
    return { ...this.users.signer(user, { node: id, now: () => clock.now() }), ...context };
  }

  #defaultNode(): NodeId {
    const running = this.peers.map(({ node }) => node.id);
    const id = running.find((each) => !this.#sides.flat().includes(each)) ?? running[0];
    if (id === undefined) throw new Error("No node is running");
    return id;
  }

  async #admit({ id: givenId, joinedAtMs, name, ...description }: NodeOptions): Promise<NodeId> {
    const id = givenId ?? `node-id-${name}`;
    if (this.#nodes.has(id)) throw new Error(`There is already a node ${name}`);
    const directory = join((this.#directory ??= this.#createDirectory()), id);
    mkdirSync(directory);
    const node = new TestNode(
      {
        clock: this.clock,
        logger: this.#loggerOf(name),
        signatures: this.users.forNode(),
        onWrite: (versions) => {
          for (const peer of this.#syncGroupOf(id)) peer.node.replica.merge(versions);
        },
      },
      { id, name, directory },
    );
    this.#nodes.set(id, node);
    this.#cutLinks();
    this.trust.admit(id, joinedAtMs ?? this.clock.now());
    await describeNode(node, description);
    return id;
  }

  #createDirectory(): string {
    const directory = mkdtempSync(join(tmpdir(), "test-mesh-"));
    onTestFinished(async () => {
      try {
        await this.run(Promise.all(this.peers.map((peer) => peer.stopServices())));
      } finally {
        rmSync(directory, { recursive: true, force: true });
      }
    });
    return directory;
  }

  #loggerOf(node: string): Logger {
    return {
      ...silentLogger,
      warn: (fields, message) => void this.problems.push({ node, level: "warn", message, fields }),
      error: (fields, message) => void this.problems.push({ node, level: "error", message, fields }),
    };
  }

  #end(name: string, state: MembershipState): void {
    const { clock, id } = this.node(name);
    this.#peers.get(id)?.end();
    this.#peers.delete(id);
    this.network.kill(id);
    clock.reboot({ wallMs: clock.now() });
    this.#liveness.setState(id, state);
  }

  #cutLinks(): void {
    const named = this.#sides.flat();
    const others = [...this.#nodes.keys()].filter((id) => !named.includes(id));
    const undoPrevious = this.#undoPartition;
    // In this order, so that a link that stays cut does not deliver what it has held back.
    this.#undoPartition = this.network.partition([...this.#sides, others]);
    undoPrevious?.();
  }

  #peersBeside(id: NodeId): TestPeer<Each>[] {
    const side = this.#liveness.sideOf(id);
    return [...this.#peers.values()].filter(({ node }) => this.#liveness.sideOf(node.id) === side);
  }

  /** The peers that have the same records as this node, including its own. Empty if it exchanges none. */
  #syncGroupOf(id: NodeId): TestPeer<Each>[] {
    if (this.#options.syncsDocuments === false || this.#peers.get(id)?.isCaughtUp !== true) return [];
    return this.#peersBeside(id).filter(({ isCaughtUp }) => isCaughtUp);
  }

  #meetOthers(id: NodeId): void {
    if (this.#options.connectsNodes !== false) {
      const { network } = this.peer(id);
      for (const { node } of this.#peersBeside(id))
        if (node.id !== id) void network.dial({ peer: node.id }, DIAL_TIMEOUT_MS);
    }
    const group = this.#syncGroupOf(id);
    const ids = group.map(({ node }) => node.id);
    this.mergeDocuments(ids);
    for (const peer of group) peer.noteSynced(ids);
  }
}
