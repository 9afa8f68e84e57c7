// Several nodes' alerting on a virtual clock. Documents are shared at once; requests and liveness can fail.
import type { DeviceInfo, DeviceState } from "@pi-controller/device-model";
import type { CollectionDefinition } from "@pi-controller/document";
import { memoryCollection } from "@pi-controller/document/simulated";
import type { RequestHandler } from "@pi-controller/mesh";
import { seededRandom, silentLogger, ulidFactory } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type MembershipState, MeshError, type MeshEvent, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import { Alerting } from "../alerting.ts";
import { type StoredChannel, storedChannelSchema } from "../channels/channel-store.ts";
import type { ChannelCreation } from "../contract/index.ts";
import type { Alarms, AlertsContext, SealedFile } from "../ports.ts";
import { type SavedState, savedStateSchema } from "../queue/alert-state.ts";
import type { Message } from "../queue/message.ts";
import type { Method } from "../records.ts";

export const MINUTE_MS = 60_000;
export const SECRET_URL = "https://ntfy.example.org/a-secret-topic";
export const asAda = { signIntent: async (digest: string) => `ada signs ${digest}` };

/** Checks what is written against the schema, as reading it after a restart would. */
class MemoryFile<T> implements SealedFile<T> {
  readonly #schema: z.ZodType<T>;
  readonly #values = new Map<string, T>();
  isFull = false;
  writes = 0;

  constructor(schema: z.ZodType<T>) {
    this.#schema = schema;
  }

  load = async () => {};
  all = () => [...this.#values];
  get = (id: string) => this.#values.get(id);
  set = async (id: string, value: T | undefined) => {
    if (this.isFull) throw new Error("ENOSPC");
    this.writes++;
    this.#schema.parse(value);
    this.#values.set(id, value as T);
  };
}

export class TestNode {
  readonly id: NodeId;
  readonly name: string;
  readonly channelsFile = new MemoryFile<StoredChannel>(storedChannelSchema);
  readonly stateFile = new MemoryFile<SavedState>(savedStateSchema);
  readonly alarms: Alarms = { isHot: false, isVoltageLow: false, voltageDipsMs: [] };
  readonly devices = new Map<string, DeviceState>();
  readonly listeners = new Set<(event: MeshEvent) => void>();
  running: Alerting | undefined;
  /** What others believe while it is not running. */
  absence: MembershipState = "dead";
  downtime: "restart" | "shutdown" | undefined;
  bootEpoch = 0;
  caughtUp = Promise.resolve();
  diskUsed = 0.5;
  /** It reaches neither other nodes nor the receiver. */
  isCutOff = false;
  /** Membership notices a healed network late. */
  seemsCutOff = false;
  hasInternet = true;

  constructor(name: string) {
    this.name = name;
    this.id = `node-id-${name}`;
  }

  get alerting(): Alerting {
    if (this.running === undefined) throw new Error(`${this.name} is not running`);
    return this.running;
  }

  get hasSecret(): boolean {
    return JSON.stringify(this.channelsFile.all()).includes(SECRET_URL);
  }

  async kill(): Promise<void> {
    const { alerting } = this;
    this.running = undefined;
    await alerting.stop();
  }
}

export class TestMesh {
  readonly clock = new VirtualClock();
  readonly received: Message[] = [];
  readonly attempts: Message[] = [];
  readonly #random = seededRandom(1);
  readonly #newId = ulidFactory({ clock: this.clock, random: this.#random });
  readonly #collections = new Map<string, unknown>();
  members: TestNode[] = [];
  isReceiverUp = true;
  areSignaturesValid = true;

  /** Starts the nodes, and has the first one create the channel `phone`. */
  static async withChannel(names: string, options: Partial<ChannelCreation> = {}): Promise<TestMesh> {
    const mesh = new TestMesh();
    for (const name of names) await mesh.add(name);
    const channel = { name: "phone", kind: "ntfy", url: SECRET_URL, ...options } as const;
    await mesh.node(names.charAt(0)).alerting.editor.create(channel, asAda);
    await mesh.minutes(1);
    return mesh;
  }

  /** The titles of all alerts received, message by message. */
  get titles(): string[][] {
    return this.received.map(({ alerts }) => alerts.map(({ title }) => title));
  }

  node(name: string): TestNode {
    const node = this.members.find((each) => each.name === name || each.id === name);
    if (node === undefined) throw new MeshError("NOT_FOUND", `No node ${name}`);
    return node;
  }

  /** The holder at this position of the sending order. */
  async holder(rank: number): Promise<TestNode> {
    const view = await this.members.find(({ running }) => running)?.alerting.views.channel("phone");
    return this.node(view?.senders[rank]?.name ?? "none");
  }

  minutes(count: number): Promise<void> {
    return this.clock.advance(count * MINUTE_MS);
  }

  async add(name: string): Promise<TestNode> {
    const node = new TestNode(name);
    this.members.push(node);
    await this.start(node);
    return node;
  }

  async start(node: TestNode): Promise<void> {
    node.bootEpoch++;
    node.absence = "dead";
    node.downtime = undefined;
    node.running = new Alerting({
      ...this.#contextOf(node),
      alarms: node.alarms,
      channelsFile: node.channelsFile,
      stateFile: node.stateFile,
      devices: {
        list: () => [...node.devices.keys()].map((name) => sensor(name, node.id)),
        stateOf: (name) => node.devices.get(name) ?? { status: "unknown", values: {} },
      },
      downtimeOf: (id) => this.node(id).downtime,
      observeEvents(listener) {
        node.listeners.add(listener);
        return () => void node.listeners.delete(listener);
      },
      delivery: () => async (_destination, message) => {
        this.attempts.push(message);
        if (!this.isReceiverUp || node.isCutOff || !node.hasInternet)
          throw new Error("The connection timed out");
        this.received.push(message);
      },
    });
    await node.running.start();
  }

  /** @param audience the nodes that the event reaches */
  emit(source: TestNode, type: string, data: MeshEvent["data"], audience = this.members): void {
    const id = this.#newId();
    const timestamp = new Date(this.clock.now()).toISOString();
    const event = { id, type, timestamp, source: source.id, node: source.id, correlationId: id, data };
    for (const node of audience) for (const listener of node.listeners) listener(event);
  }

  collection<T extends object>(document: string, { name }: CollectionDefinition<T>) {
    const key = `${document} ${name}`;
    if (!this.#collections.has(key)) this.#collections.set(key, memoryCollection<T>());
    return this.#collections.get(key) as ReturnType<typeof memoryCollection<T>>;
  }

  #contextOf(node: TestNode): AlertsContext {
    const stateOf = (id: NodeId): MembershipState => {
      const other = this.members.find((each) => each.id === id);
      if (other === node) return "alive";
      if (other?.running === undefined) return other?.absence ?? "unknown";
      return [node, other].some(({ isCutOff, seemsCutOff }) => isCutOff || seemsCutOff) ? "dead" : "alive";
    };
    const document = (name: string) => ({
      collection: <T extends object>(definition: CollectionDefinition<T>) =>
        this.collection(name, definition),
      transact: unused,
    });
    const request = async (to: NodeId, method: string, payload: Parameters<RequestHandler>[0]["payload"]) => {
      const other = this.node(to);
      if (node.isCutOff || other.isCutOff) throw new MeshError("UNAVAILABLE", "No connection");
      return other.alerting.answer(method as Method, { from: node.id, payload });
    };
    const metrics = () => ({
      diskUsedBytes: node.diskUsed * 100,
      diskTotalBytes: 100,
      temperatureCelsius: 82,
    });
    return {
      caughtUp: node.caughtUp,
      clock: this.clock,
      random: this.#random,
      logger: silentLogger,
      newId: this.#newId,
      now: () => this.clock.now(),
      calls: { call: unused },
      documents: { mesh: document("mesh"), own: document(node.id), node: document },
      network: { self: node.id, request, handle: unused },
      membership: { stateOf },
      nodes: {
        self: node.id,
        all: () => this.members.map(({ id }) => id),
        nameOf: (id) => id.replace("node-id-", ""),
        isAlive: (id) => stateOf(id) === "alive",
      },
      roster: { get: (id) => ({ value: { membership: this.node(id), metrics: { value: metrics() } } }) },
      signatures: {
        current: () => async (signature, digest) =>
          this.areSignaturesValid && signature === `ada signs ${digest}`,
      },
    };
  }
}

function sensor(name: string, node: NodeId): DeviceInfo {
  return { name, displayName: name, node, kind: "sensor", channels: [] };
}

function unused(): never {
  throw new Error("Alerting does not use this");
}
