// Runs alerting on the test mesh, with a receiver, problems and files that tests control.
import type { DeviceInfo } from "@pi-controller/device-model";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { Finding, Problem } from "@pi-controller/feature/problems";
import { withResources } from "@pi-controller/feature/resources";
import { MemoryDisk, memoryState, TestMesh } from "@pi-controller/feature/testing";
import { ulidFactory } from "@pi-controller/runtime";
import type { MeshEvent, NodeId } from "@pi-controller/schema";
import { Alerting } from "../alerting.ts";
import { addChannel, changeChannel } from "../channels/channel-editor.ts";
import { ChannelStore } from "../channels/channel-store.ts";
import type { Destination } from "../channels/destination.ts";
import type { ChannelCreation, ChannelUpdate } from "../contract/index.ts";
import { manifest } from "../manifest.ts";
import type { PageAddress } from "../ports.ts";
import type { Message } from "../queue/message.ts";
import { DeliveryError, type Receipt } from "../queue/transport.ts";
import { METHODS } from "../records.ts";
import { queueFormat } from "../state-files.ts";

export const SECRET_URL = "https://ntfy.example.org/a-secret-topic";

/** One machine's state as alerting sees it. It survives a restart. */
export class Pi {
  readonly name: string;
  readonly id: NodeId;
  readonly disk = new MemoryDisk();
  /** The files of the latest run. */
  state = memoryState(manifest, this.disk);
  writes = 0;
  findings: readonly Finding[] = [];
  devices: readonly DeviceInfo[] = [];
  address: PageAddress | undefined;
  readonly listeners = new Set<(event: MeshEvent) => void>();
  /** The latest that was started. */
  alerting!: Alerting;
  store!: ChannelStore;
  downtime: "restart" | "shutdown" | undefined;
  hasInternet = true;

  constructor({ id, name }: Pick<Pi, "id" | "name">) {
    this.id = id;
    this.name = name;
    this.disk.beforeWrite = () => {
      this.writes++;
    };
  }

  get stateFile() {
    return this.state.open("queue", queueFormat);
  }

  get hasSecret(): boolean {
    return JSON.stringify(this.store.resources.secret?.secrets.all()).includes(SECRET_URL);
  }
}

class Receiver {
  readonly received: Message[] = [];
  readonly attempts: Message[] = [];
  isUp = true;
  /** Throws to refuse a message. */
  answer: (message: Message, destination: Destination) => Receipt | Promise<Receipt> = () => [];

  /** The titles of all alerts received, message by message. */
  get titles(): string[][] {
    return this.received.map(({ alerts }) => alerts.map(({ title }) => title));
  }
}

function alertsOn(
  pi: Pi,
  context: FeatureContext<typeof manifest>,
  pis: Map<NodeId, Pi>,
  receiver: Receiver,
): Feature {
  const connect = async () => {
    if (!receiver.isUp || !pi.hasInternet) throw new DeliveryError("temporary", "The connection timed out");
  };
  pi.downtime = undefined;
  pi.listeners.clear();
  pi.state = memoryState(manifest, pi.disk, context);
  pi.store = new ChannelStore({ ...context, state: pi.state }, (name) => pi.alerting.views.channel(name));
  pi.alerting = new Alerting({
    ...context,
    state: pi.state,
    store: pi.store,
    devices: { list: () => pi.devices, get: (name) => pi.devices.find((each) => each.name === name) },
    findings: { current: () => pi.findings, observe: () => () => {} },
    pageAddress: () => pi.address ?? { url: `https://${pi.name}.invalid`, isConfigured: false },
    downtimeOf: (id) => pis.get(id)?.downtime,
    observeEvents(listener) {
      pi.listeners.add(listener);
      return () => void pi.listeners.delete(listener);
    },
    delivery: () => ({
      probe: connect,
      async deliver(destination, message) {
        receiver.attempts.push(message);
        await connect();
        const receipt = await receiver.answer(message, destination);
        receiver.received.push(message);
        return receipt;
      },
    }),
  });
  for (const method of METHODS)
    context.network.handle(method, async (request) => pi.alerting.answer(method, request));
  return withResources([pi.store.resources], { services: [pi.alerting] });
}

/** Starts a node for each letter, and has the first one create the channel `phone`. */
export async function meshWithChannel(names: string, options: Partial<ChannelCreation> = {}) {
  const receiver = new Receiver();
  const pis = new Map<NodeId, Pi>();
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context, { node }) {
      const pi = pis.get(node.id) ?? new Pi(node);
      pis.set(node.id, pi);
      return { alerts: alertsOn(pi, context, pis, receiver) };
    },
  });
  const newId = ulidFactory(mesh);
  const pi = (name: string) => pis.get(mesh.node(name).id) as Pi;
  const running = () => mesh.peers.map(({ node }) => pi(node.id));
  const minutes = (count: number) => mesh.clock.advance(count * 60_000);
  const create = (at: string, channel: ChannelCreation) =>
    mesh.run(addChannel(pi(at).store, channel, mesh.caller({ at })));
  const view = (at: string) => mesh.run(pi(at).alerting.views.channel("phone"));
  await mesh.add(...names.split(""));
  await create(names.charAt(0), { name: "phone", kind: "ntfy", url: SECRET_URL, ...options });
  await minutes(1);
  return Object.assign(mesh, {
    ...{ create, minutes, pi, receiver, running, view },
    update: (at: string, change: Omit<ChannelUpdate, "name">) =>
      mesh.run(changeChannel(pi(at).store, { name: "phone", ...change }, mesh.caller({ at }))),
    delete: (at: string) => mesh.run(pi(at).store.resources.delete("phone", mesh.caller({ at }))),
    /** The holder at this position of the sending order. */
    holder: async (rank: number) => pi((await view(names.charAt(0))).senders[rank]?.name ?? "none"),
    /** Leaves these nodes without each other, the other nodes and the receiver. All others are reconnected. */
    cutOff(...cut: readonly string[]): void {
      mesh.partition(...cut.map((name) => [name]));
      for (const each of pis.values()) each.hasInternet = !cut.includes(each.name);
    },
    /** @param audience the nodes that the event reaches */
    emit(source: Pi, type: string, data: MeshEvent["data"], audience = running()): void {
      const id = newId();
      const timestamp = new Date(mesh.clock.now()).toISOString();
      const event = { id, type, timestamp, source: source.id, node: source.id, correlationId: id, data };
      for (const { listeners } of audience) for (const listener of listeners) listener(event);
    },
  });
}

export function problem(key: string, fields: Partial<Problem> = {}): Problem {
  const common = {
    severity: "warning",
    remedy: "Fix it.",
    page: "nodes",
    alert: { topic: "nodes" },
  } as const;
  return { ...common, key, title: key, right: { verb: "list", resource: "nodes" }, ...fields };
}
