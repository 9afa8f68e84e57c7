import type { Clock, Random } from "@pi-controller/runtime";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import type { Situation } from "./coverage.ts";
import { Broker, type Message } from "./equipment/broker.ts";
import type { Network } from "./equipment/connection.ts";
import { homeAssistant } from "./equipment/home-assistant.ts";
import { Interference } from "./equipment/interference.ts";
import type { Part } from "./equipment/part.ts";
import type { Plug, RelayOptions } from "./equipment/plug.ts";
import { TasmotaRelay } from "./equipment/tasmota.ts";
import { ZigbeeBridge } from "./equipment/zigbee-bridge.ts";
import { ZigbeePlug } from "./equipment/zigbee-plug.ts";
import { MqttNode } from "./mqtt-node.ts";
import { Resident } from "./resident.ts";

export const FIRMWARES = ["tasmota", "zigbee"] as const;
export type Firmware = (typeof FIRMWARES)[number];

/** One node, the programs around its broker, and the devices that the stories bring. */
export class MqttHome implements Network {
  readonly clock: Clock;
  readonly random: Random;
  readonly interference: Interference;
  readonly broker: Broker;
  readonly bridge: ZigbeeBridge;
  readonly node: MqttNode;
  readonly resident: Resident;
  readonly programs: readonly Part[];
  readonly devices: Part[] = [];
  readonly plugs: Plug[] = [];
  readonly situations: Partial<Record<Situation, number>> = {};
  readonly #world: World;
  readonly #reported = new Set<string>();
  /** The messages that the running process has had the chance to receive, with their times. */
  #audible = new WeakMap<Message, number>();

  constructor(world: World, machine: SimulatedMachine) {
    this.#world = world;
    this.clock = world.clock;
    this.random = world.random("equipment");
    this.interference = new Interference(this);
    this.broker = new Broker(this, this.interference);
    this.bridge = new ZigbeeBridge(this, this.interference);
    this.programs = [this.broker, this.bridge, homeAssistant(this)];
    this.node = new MqttNode(world, machine, this.broker);
    this.resident = new Resident(world, this.node);
    this.broker.watchers.add((message) => this.node.isListening && this.#audible.set(message, this.nowMs));
    this.node.watchers.add({ onExit: () => (this.#audible = new WeakMap()) });
  }

  get nowMs(): number {
    return this.clock.monotonic();
  }

  plugIn(firmware: Firmware, options: RelayOptions): Plug {
    const plug =
      firmware === "tasmota" ? new TasmotaRelay(this, options) : new ZigbeePlug(this, this.bridge, options);
    this.devices.push(plug);
    this.plugs.push(plug);
    return plug;
  }

  /** Whether every message between the node and a device arrives, and only once. */
  isClear({ isReachable }: { readonly isReachable: boolean }): boolean {
    return isReachable && this.node.isListening && !this.interference.isActive;
  }

  /** Whether the node can tell that a message about a device is a replay. One whose notice it has missed may look like a report. */
  isKnownReplay(device: string, { isStored, payload, replayAfter }: Message): boolean {
    if (isStored === true || payload.includes('"linkquality":null')) return true;
    const noticedAtMs = replayAfter && this.#audible.get(replayAfter);
    return (noticedAtMs ?? -Infinity) > this.resident.addedAtMs(device);
  }

  log(text: string): void {
    this.#world.trace.add(this.nowMs, text);
  }

  count(situation: Situation): void {
    this.situations[situation] = (this.situations[situation] ?? 0) + 1;
  }

  /** Reports the first breach of an invariant by a device, with the state that its node shows. */
  breach(invariant: string, device: string, text: string): void {
    const key = `${invariant} ${device}`;
    if (this.#reported.has(key)) return;
    this.#reported.add(key);
    this.log(`${device} shows ${JSON.stringify(this.node.stateOf(device))}`);
    this.#world.violation(invariant, `${device} ${text}`);
  }
}
