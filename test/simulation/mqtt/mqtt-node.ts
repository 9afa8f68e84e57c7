import type { DeviceDirectory, DeviceState } from "@pi-controller/device-model";
import type { Feature } from "@pi-controller/feature";
import { SimulatedGuard } from "@pi-controller/hardware/testing";
import type { PinsFeature } from "@pi-controller/pins";
import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
// Members import these on first use, which would take real time; see `loadLazyModules`.
import "../../../packages/features/devices/src/kinds/mqtt.ts";
import "../../../packages/features/devices/src/local/mqtt/index.ts";
import type { BrokerSession, ConnectOptions } from "../../../packages/features/mqtt/src/broker/broker.ts";
import { DeviceLink } from "../../../packages/features/mqtt/src/device-link.ts";
import type { FeatureParts } from "../../../peer/src/member/core.ts";
import { noAlerts } from "../devices/no-alerts.ts";
import { homeFeatures } from "../outputs/home-features.ts";
import { Room } from "../outputs/house.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import { worldLogger } from "../world/world-logger.ts";
import type { Broker, Client, Message } from "./equipment/broker.ts";

const SETTINGS = {
  url: "mqtt://simulated",
  role: "operator",
  discoveryPrefix: "homeassistant",
  baseTopic: "pi-controller",
};
const CONNECTS_IN_MS = 10;
/** This long after it has connected, a node has had time to subscribe. */
const LISTENS_AFTER_MS = 3_000;

/** A node's observable state. */
export interface NodeWatcher {
  onReceived?(message: Message): void;
  /** Also called for a message that is then lost. */
  onSent?(message: Message): void;
  onAlert?(title: string): void;
  onExit?(): void;
}

/** Gives a machine the product's devices, rules and link to the broker. Only the MQTT library is replaced. */
export class MqttNode {
  readonly machine: SimulatedMachine;
  readonly watchers = new Set<NodeWatcher>();
  /** Undefined while no process runs. */
  directory: DeviceDirectory | undefined;
  readonly #world: World;
  readonly #broker: Broker;
  #session: { readonly client: Client; readonly sinceMs: number } | undefined;

  /** Call it before the machine starts. */
  constructor(world: World, machine: SimulatedMachine, broker: Broker) {
    const uptimeMs = (): number => machine.clock.uptimeMs();
    this.machine = machine;
    this.#world = world;
    this.#broker = broker;
    machine.moreFeatures = (...components) => this.#createFeatures(...components);
    machine.guard = new SimulatedGuard({ clock: world.clock, uptimeMs, makeSafe: () => {} });
    world.exitWatchers.add((each) => each === machine && this.#onExit());
  }

  get isReady(): boolean {
    return this.machine.isRunning;
  }

  get isListening(): boolean {
    const session = this.#session;
    if (!this.isReady || session === undefined || !this.#broker.has(session.client)) return false;
    return this.#world.clock.monotonic() - session.sinceMs > LISTENS_AFTER_MS;
  }

  /** Undefined while the node is not running. */
  stateOf(name: string): DeviceState | undefined {
    return this.isReady ? this.directory?.stateOf(name) : undefined;
  }

  #createFeatures(parts: FeatureParts, clock: Clock, pins: PinsFeature): Feature[] {
    const { machine } = this;
    const random = this.#world.random(`link ${machine.worldMs()}`);
    const logger = worldLogger((message) => this.#world.violation("processes", message));
    const connect = (options: ConnectOptions): Promise<BrokerSession> => this.#connect(clock, options);
    const link = new DeviceLink({ clock, connect, logger, random, self: machine.name }, "devices");
    link.configure({ settings: SETTINGS, password: undefined });
    const { devices, rules } = homeFeatures({
      ...{ machine, parts, clock, pins, random },
      room: new Room(random),
      broker: async () => link,
      alerts: { ...noAlerts, send: async ({ title }) => this.#onAlert(title) },
    });
    this.directory = devices.directory;
    return [devices, rules];
  }

  /** @param clock the process's, so that one that has ended never connects */
  async #connect(clock: Clock, { onMessage, signal }: ConnectOptions): Promise<BrokerSession> {
    const broker = this.#broker;
    const closed = Promise.withResolvers<Error>();
    const close = (): void => {
      broker.disconnect(client);
      closed.resolve(new MeshError("UNAVAILABLE", "Lost the connection to the broker"));
    };
    const client: Client = {
      onClosed: close,
      onMessage: (message) => {
        for (const watcher of this.watchers) watcher.onReceived?.(message);
        onMessage({ topic: message.topic, payload: message.payload, isRetained: message.isStored === true });
      },
    };
    await sleep(clock, CONNECTS_IN_MS, signal);
    if (!broker.connect(client)) throw new MeshError("UNAVAILABLE", "Cannot connect to the broker");
    signal.addEventListener("abort", close);
    this.#session = { client, sinceMs: this.#world.clock.monotonic() };
    return {
      closed: closed.promise,
      close,
      publish: (topic, payload, { retain }) => this.#publish(client, { topic, payload, isRetained: retain }),
      probe: async (topic) => this.#publish(client, { topic, payload: "" }),
      subscribe: async (filter) => broker.subscribe(client, filter),
      unsubscribe: (filter) => broker.unsubscribe(client, filter),
    };
  }

  #publish(client: Client, message: Message): void {
    if (!this.#broker.has(client)) return;
    for (const watcher of this.watchers) watcher.onSent?.(message);
    this.#broker.publish(client, message);
  }

  #onAlert(title: string): void {
    this.#world.trace.add(this.machine.worldMs(), `alert ${title}`);
    for (const watcher of this.watchers) watcher.onAlert?.(title);
  }

  #onExit(): void {
    // A reboot cuts the power after the process has ended, which must not look like a crash.
    if (this.machine.state === "off") return;
    if (this.#session !== undefined) this.#broker.disconnect(this.#session.client);
    this.directory = undefined;
    for (const watcher of this.watchers) watcher.onExit?.();
  }
}
