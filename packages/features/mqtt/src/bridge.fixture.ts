import type { DeviceInfo, DeviceState, RuleAlarm, StateListener } from "@pi-controller/device-model";
import { demand } from "@pi-controller/procedures";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type Rule, rulesAllow } from "@pi-controller/schema";
import { Bridge, type BridgeComponents } from "./bridge.ts";
import type { BrokerMessage, BrokerSession, ConnectOptions } from "./broker/broker.ts";

export const settings = { url: "mqtt://broker", role: "family", discoveryPrefix: "ha", baseTopic: "pis" };
const ALL_RIGHTS: readonly Rule[] = [{ verbs: ["*"], resources: ["*"] }];

export function device(name: string, more: Partial<DeviceInfo> = {}): DeviceInfo {
  const channels = [{ name: "on", type: "binary" as const, unit: "", decimals: 0 }];
  return { name, displayName: name, node: "a", kind: "switch", channels, ...more };
}

/** The `ConnectBroker` port in memory. It records what is published, and sends it back unless it is frozen. */
export class MemoryBroker {
  readonly retained = new Map<string, string>();
  readonly log: (readonly [topic: string, payload: string])[] = [];
  isDown = false;
  attempts = 0;
  /** Topics that its access rules silently keep from all clients. */
  unreadable: RegExp | undefined;
  readonly #clients = new Map<ConnectOptions, (error: Error) => void>();
  #held: (() => void)[] | undefined;

  readonly connect = async (options: ConnectOptions): Promise<BrokerSession> => {
    this.attempts++;
    if (this.isDown) throw new Error("the connection was refused");
    const { promise: closed, resolve } = Promise.withResolvers<Error>();
    const end = (error: Error, will?: ConnectOptions["will"]) => {
      if (this.#clients.delete(options) && will !== undefined) this.publish(will.topic, will.payload, true);
      resolve(error);
    };
    this.#clients.set(options, (error) => end(error, options.will));
    options.signal.addEventListener("abort", () => end(options.signal.reason as Error, options.will));
    return {
      closed,
      publish: (topic, payload, { retain }) => {
        if (this.#clients.has(options)) this.publish(topic, payload, retain);
      },
      probe: async (topic) => this.publish(topic, ""),
      subscribe: async (filter) => {
        const pattern = new RegExp(`^${filter.replace("+", "[^/]+")}$`);
        for (const [topic, payload] of this.retained) {
          if (pattern.test(topic)) options.onMessage({ topic, payload, isRetained: true });
        }
      },
      unsubscribe: () => {},
      close: () => end(new Error("closed")),
    };
  };

  publish(topic: string, payload: string, isRetained = false): void {
    if (isRetained) {
      this.log.push([topic, payload]);
      if (payload === "") this.retained.delete(topic);
      else this.retained.set(topic, payload);
    }
    const deliver = () => this.#deliver({ topic, payload, isRetained });
    if (this.#held === undefined) queueMicrotask(deliver);
    else this.#held.push(deliver);
  }

  freeze(): void {
    this.#held = [];
  }

  thaw(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const deliver of held) deliver();
  }

  dropClients(): void {
    for (const drop of this.#clients.values()) drop(new Error("the broker closed it"));
  }

  #deliver(message: BrokerMessage): void {
    if (this.unreadable?.test(message.topic) === true) return;
    for (const client of this.#clients.keys()) client.onMessage(message);
  }
}

/** The ports of the bridges on the nodes `a` and `b`: their devices and one broker. Bridges never talk to each other. */
export class BridgeFixture {
  readonly clock = new VirtualClock();
  readonly broker = new MemoryBroker();
  readonly standings = new Map<string, "member" | "being-replaced" | "removed">([
    ["a", "member"],
    ["b", "member"],
  ]);
  /** The nodes that the mesh cannot reach. */
  readonly dead = new Set<string>();
  /** Such as `pump=1`. */
  readonly operated: string[] = [];
  devices: readonly DeviceInfo[];
  alarms: readonly RuleAlarm[] = [];
  rules = ALL_RIGHTS;
  knowsOthers = true;
  isCaughtUp = true;
  readonly #states = new Map<string, DeviceState>();
  readonly #observers = new Set<(changed: ReadonlySet<string>) => void>();
  readonly #watchers = new Set<StateListener>();

  constructor(...devices: readonly DeviceInfo[]) {
    this.devices = devices;
  }

  /** Starts a node's bridge, and gives it time to connect. */
  async start(self = "a"): Promise<Bridge> {
    const bridge = new Bridge(this.#components(self), { settings, password: undefined });
    bridge.start();
    await this.clock.advance(2_500);
    return bridge;
  }

  /** Tells the bridges that devices, members or rights have changed. */
  async changed(): Promise<void> {
    const names = new Set(this.devices.map(({ name }) => name));
    for (const observer of this.#observers) observer(names);
    await this.clock.advance(500);
  }

  report(name: string, state: DeviceState): void {
    this.#states.set(name, state);
    for (const watcher of this.#watchers) watcher(name, state);
  }

  async command(name: string, payload: string, isRetained = false): Promise<void> {
    this.broker.publish(`pis/devices/${name}/set`, payload, isRetained);
    await this.clock.advance(1);
  }

  topicsWith(text: string): string[] {
    return [...this.broker.retained.keys()].filter((topic) => topic.includes(text));
  }

  #components(self: string): BridgeComponents {
    const subscribe = <T>(listeners: Set<T>, listener: T) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    };
    const stateOf = (name: string) => this.#states.get(name) ?? { status: "ok", values: { on: 0 } };
    const operating = (name: string) => ({ verb: "update", resource: "device-controls", name }) as const;
    return {
      ...{ clock: this.clock, logger: silentLogger, random: seededRandom(1), now: () => this.clock.now() },
      connect: this.broker.connect,
      isCaughtUp: () => this.isCaughtUp,
      requester: {
        userName: "mqtt",
        userId: null,
        refusal: (access) => (rulesAllow(this.rules, access) ? undefined : "no permission"),
      },
      operating,
      seeing: (name) => ({ verb: "get", resource: "devices", name }),
      seeingRule: (name) => ({ verb: "get", resource: "rules", name }),
      alarms: {
        byRule: () => new Map(this.alarms.map((alarm) => [alarm.rule, alarm])),
        observe: (listener) => subscribe(this.#observers, listener),
      },
      async runCommand({ requester }, name, work) {
        demand(requester, operating(name));
        return work();
      },
      devices: {
        list: () => this.devices,
        get: (name) => this.devices.find((each) => each.name === name),
        stateOf,
        observe: (listener) => subscribe(this.#observers, listener),
        watchLocal: (listener) => subscribe(this.#watchers, listener),
        operate: async (name, { value }) => {
          this.operated.push(`${name}=${value}`);
          return stateOf(name);
        },
      },
      mesh: {
        self,
        ownNode: () => ({ id: self, name: self, board: null, version: null, metrics: { value: null } }),
        standingOf: (node) => this.standings.get(node),
        isAlive: (node) => !this.dead.has(node),
        knowsDevicesOf: () => this.knowsOthers,
        observe: () => () => undefined,
      },
    };
  }
}
