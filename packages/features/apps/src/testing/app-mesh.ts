// The whole feature on a test mesh, with machines in memory.
import "@pi-controller/trust/x509";
import "../node/app-node.ts";
import "../node/keeper-service.ts";
import "../problems/own-problems.ts";
import "../problems/placement-problems.ts";
import "../requests.ts";
import type { FeatureContext } from "@pi-controller/feature";
import type { StateMap } from "@pi-controller/feature/state";
import {
  type CallOptions,
  ForgedEdits,
  type NodeOptions,
  type PeerParts,
  TestMesh,
} from "@pi-controller/feature/testing";
import type { Operations, OperationView } from "@pi-controller/operations";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { MeshError, MINUTE_MS, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import { type AppFile, type AppView, backUpApp, deployApp, getApp } from "../contract/index.ts";
import { type AppsFeature, appsFeature } from "../feature.ts";
import { appFile } from "../files/index.ts";
import { manifest } from "../manifest.ts";
import { type AppRecord, appRecordSchema } from "../records.ts";
import { AppMachine } from "./app-machine.ts";
import { TestPorts } from "./app-ports.ts";
import { AppWorld, type Data } from "./app-world.ts";
import { TEST_APP } from "./compose.ts";
import { machineClient } from "./machine-client.ts";

export const DB_PASSWORD = "hunter2-hunter2";
export const WIKI = { name: TEST_APP } as const;

const DISK_FULL = new MeshError("RESOURCE_EXHAUSTED", "The disk is full");
const POLL_MS = 500;
const MAX_OPERATION_MS = 60 * MINUTE_MS;

/** A web app with a database. Each pair of arguments needs a recording: see `recordedCompose` */
export function wikiFiles(tag: "1" | "2" | "broken" = "1", password = DB_PASSWORD): AppFile[] {
  const compose = `services:
  web: { image: "wiki:${tag}", restart: always, ports: ["8080:80"], env_file: .env }
  db: { image: "postgres:17", restart: always, env_file: .env, volumes: ["data:/data"] }
volumes: { data: {} }
`;
  return [appFile("compose.yaml", compose), appFile(".env", `DB_PASSWORD=${password}\n`)];
}

export function idOf(name: string): NodeId {
  return `node-id-${name}`;
}

type OperationProcedure<Input extends z.ZodObject> = ProcedureDefinition<Input, typeof deployApp.output>;

/** Methods take a node's name, and are about the app `wiki`. */
export class AppMesh extends TestMesh<typeof manifest, { readonly apps: AppsFeature }> {
  readonly world = new AppWorld(this.clock);
  readonly ports = new TestPorts();
  /** Applies to peers that start from now on. */
  hasSimulatedBoards = false;
  readonly #machines = new Map<string, AppMachine>();
  readonly #fullDisks = new Set<string>();

  constructor(seed = 1) {
    super({
      manifests: [manifest],
      seed,
      features: (context, peer) => ({ apps: this.#create(context, peer) }),
    });
    for (const name of ["wiki:1", "wiki:2", "postgres:17"]) this.world.push(name);
    this.world.push("wiki:broken", { isBroken: true });
  }

  /** Starts a mesh, by default of a, b and c, and waits until it can run operations. */
  static async of(nodes: readonly (NodeOptions | string)[] = ["a", "b", "c"], seed = 1): Promise<AppMesh> {
    const mesh = new AppMesh(seed);
    await mesh.add(...nodes);
    await mesh.clock.advance(6_000);
    return mesh;
  }

  /** A new mesh that finds another's backups, in its targets and on the cards of nodes with the same names. */
  static async after(old: AppMesh, nodes: readonly string[]): Promise<AppMesh> {
    const mesh = await AppMesh.of(nodes, 2);
    for (const [password, snapshots] of old.world.repositories)
      mesh.world.repositories.set(password, snapshots);
    for (const [name, files] of old.ports.storages) mesh.ports.storages.set(name, files);
    return mesh;
  }

  /** A mesh of a, b and c, in which a runs the app and c keeps its backups. */
  static async withWiki(request: Partial<z.input<typeof deployApp.input>> = {}, seed = 1): Promise<AppMesh> {
    const mesh = await AppMesh.of(undefined, seed);
    await mesh.up({ files: wikiFiles(), node: idOf("a"), backup: { keeper: idOf("c") }, ...request });
    return mesh;
  }

  get machines(): readonly AppMachine[] {
    return [...this.#machines.values()];
  }

  machine(name: string): AppMachine {
    const machine = this.#machines.get(name) ?? new AppMachine(this.world, name);
    this.#machines.set(name, machine);
    return machine;
  }

  /** The nodes on which the app's containers run. */
  serving(): string[] {
    return this.machines.filter((machine) => machine.isRunning(TEST_APP)).map(({ name }) => name);
  }

  /** The app's current data on a node, after one more write if it runs there. */
  data(name: string): Data {
    this.machine(name).write();
    return this.machine(name).apps.get(TEST_APP)?.data ?? [];
  }

  /** The data that a node has set aside. */
  kept(name: string): Data[] {
    return [...(this.machine(name).apps.get(TEST_APP)?.kept.values() ?? [])].map(({ data }) => data);
  }

  /** The name of the image that wrote last on a node. */
  imageOn(name: string): string | undefined {
    return this.data(name).at(-1)?.image.name;
  }

  /** The app's record in a node's copy of the mesh document. */
  record(name = "a"): AppRecord | undefined {
    const edits = new ForgedEdits(this.node(name), "apps").all().filter(({ id }) => id === TEST_APP);
    const [newest] = edits.toSorted((one, other) => other.version - one.version);
    return newest && appRecordSchema.parse(newest.record);
  }

  view(options?: CallOptions): Promise<AppView> {
    return this.call(getApp, WIKI, options);
  }

  /** The types of the feature's events, without `apps.`. */
  eventTypes(): string[] {
    return this.events.flatMap(({ type }) => (type.startsWith("apps.") ? [type.slice("apps.".length)] : []));
  }

  operations(at?: string): Operations {
    const peer = at === undefined ? this.peers[0] : this.peer(at);
    if (peer === undefined) throw new Error("No node is running");
    return peer.contextOf(manifest).operations;
  }

  /** Changes a node's label as a user does, who also signs it. @param value null removes it */
  async label(name: string, key: string, value: string | null): Promise<void> {
    await this.describe(name, { labels: value === null ? {} : { [key]: value } });
    this.ports.signLabel(idOf(name), key, value);
  }

  /** Deploys or changes the app. @throws if that fails */
  up(request: Partial<z.input<typeof deployApp.input>>, options?: CallOptions): Promise<OperationView> {
    return this.succeed(deployApp, { ...WIKI, ...request }, options);
  }

  /** @returns the data that the backup has */
  async backUp(): Promise<Data> {
    await this.succeed(backUpApp, WIKI);
    const snapshots = [...this.world.repositories.values()].flat();
    return snapshots.toSorted((one, other) => other.at.localeCompare(one.at))[0]?.data ?? [];
  }

  /** Starts an operation, and waits until it has ended, however that is. */
  async operate<Input extends z.ZodObject>(
    definition: OperationProcedure<Input>,
    input: z.input<Input>,
    options?: CallOptions,
  ): Promise<OperationView> {
    return this.finish(await this.call(definition, input, options), options?.at);
  }

  /** Like `operate`. @throws unless the operation succeeds */
  async succeed<Input extends z.ZodObject>(
    definition: OperationProcedure<Input>,
    input: z.input<Input>,
    options?: CallOptions,
  ): Promise<OperationView> {
    const ended = await this.operate(definition, input, options);
    if (ended.state !== "done") throw new Error(`${ended.title} failed: ${ended.problem?.message}`);
    return ended;
  }

  /** Waits until an operation has ended, and the nodes have acted on its result. */
  async finish({ id }: Pick<OperationView, "id">, at?: string): Promise<OperationView> {
    await this.until(() => this.operations(at).get(id).endedAt !== null);
    await this.clock.advance(3_000);
    return this.operations(at).get(id);
  }

  /** Waits until a step of an operation is running. @param step its action without `apps.` */
  reach({ id }: Pick<OperationView, "id">, step: string): Promise<void> {
    const steps = () => this.operations().get(id).steps;
    return this.until(
      () => steps().some((each) => each.id.startsWith(`${step}.`) && each.state === "running"),
      20,
    );
  }

  /** @throws after an hour of virtual time */
  async until(isReached: () => boolean, pollMs = POLL_MS): Promise<void> {
    for (let waitedMs = 0; !isReached(); waitedMs += pollMs) {
      if (waitedMs > MAX_OPERATION_MS) throw new Error(`Still waiting for ${isReached.toString()}`);
      await this.clock.advance(pollMs);
    }
  }

  /** Makes a node's state files and documents refuse all writes, also those of other nodes. @returns a function that ends that */
  fillDisk(name: string): () => void {
    const { replica } = this.node(name);
    const merge = replica.merge.bind(replica);
    this.#fullDisks.add(name);
    Object.assign(replica, { writeError: DISK_FULL, merge() {} });
    return () => {
      this.#fullDisks.delete(name);
      Object.assign(replica, { writeError: undefined, merge });
      this.mergeDocuments();
    };
  }

  override powerOff(name: string): void {
    this.machine(this.node(name).name).powerOff();
    super.powerOff(name);
  }

  /** Like `stop`, but leaves the clock alone. */
  async shutDown(name: string): Promise<void> {
    await this.peer(name).stopServices();
    this.crash(name);
  }

  /** Also switches the machine on if it is off. */
  override start(...[name, options]: Parameters<TestMesh<never, never>["start"]>): Promise<void> {
    const machine = this.machine(this.node(name).name);
    if (!machine.isOn) machine.powerOn();
    return super.start(name, options);
  }

  override partition(...groups: readonly (readonly string[])[]): void {
    this.world.sides = groups;
    super.partition(...groups);
  }

  #create(context: FeatureContext<typeof manifest>, { network, node, signal }: PeerParts): AppsFeature {
    const root = machineClient(this.machine(node.name), signal);
    const request = network.request.bind(network);
    network.request = async (peer, method, ...rest) => {
      this.world.onStep(node.name, `sends ${method}`);
      const response = await request(peer, method, ...rest);
      this.world.onStep(this.node(peer).name, `has answered ${method}`);
      return response;
    };
    const open: typeof context.state.open = (key, format) => {
      const file = context.state.open(key, format);
      refuseWritesWhile(file as StateMap<unknown>, () => this.#fullDisks.has(node.name));
      return file;
    };
    const ownEdits: typeof context.ownEdits = {
      heads: (kind) => context.ownEdits.heads(kind),
      history: (kind, id) => context.ownEdits.history(kind, id),
      write: (kind, edits) =>
        this.#fullDisks.has(node.name) ? Promise.reject(DISK_FULL) : context.ownEdits.write(kind, edits),
    };
    return appsFeature(
      {
        ...context,
        ownEdits,
        state: { ...context.state, open },
        isSimulated: this.hasSimulatedBoards,
        hasRoot: () => true,
        rootClient: () => root,
      },
      this.ports.forNode(node.name, signal, () => context.nodes.all()),
      { transferPort: 4_180, transfers: this.world.transfersOf(node.name, signal) },
    );
  }
}

function refuseWritesWhile(file: StateMap<unknown>, isFull: () => boolean): void {
  for (const method of ["checkWritable", "set", "update"] as const) {
    const write = file[method].bind(file) as (...args: unknown[]) => Promise<void>;
    file[method] = (...args: unknown[]) => (isFull() ? Promise.reject(DISK_FULL) : write(...args));
  }
}
