import {
  createDevice,
  type DeviceSettings,
  type DeviceValue,
  getDevice,
  setDevice,
} from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { createRule, type RuleInput } from "@pi-controller/rules/contract";
import { type Random, sleep } from "@pi-controller/runtime";
import { storedRule } from "../outputs/home-features.ts";
import { between } from "../outputs/house.ts";
import { NodeClient } from "../outputs/node-client.ts";
import type { World } from "../world/world.ts";
import type { MqttNode } from "./mqtt-node.ts";

/** The person who sets up and operates the devices, through the node's API. */
export class Resident {
  /** Set when the faults end. */
  isDone = false;
  /** The emergency stop. It is `uncertain` while a request is under way, and after one that got no answer. */
  stop: "none" | "uncertain" | "active" = "none";
  /** Called before each emergency stop. */
  readonly stopWatchers = new Set<() => void>();
  /** The wishes that the node has yet to accept. */
  readonly pending = new Set<string>();
  readonly #world: World;
  readonly #node: MqttNode;
  readonly #client: NodeClient;
  readonly #random: Random;
  readonly #addedAtMs = new Map<string, number>();

  constructor(world: World, node: MqttNode) {
    this.#world = world;
    this.#node = node;
    this.#client = new NodeClient(world, node);
    this.#random = world.random("resident");
  }

  /** On the world's monotonic clock. Infinity until the device has been added. */
  addedAtMs(name: string): number {
    return this.#addedAtMs.get(name) ?? Infinity;
  }

  /** Tries until the device exists. */
  async add(name: string, settings: DeviceSettings): Promise<void> {
    const device = { name, node: this.#node.machine.id, ...settings };
    await this.#insist(
      `add ${JSON.stringify({ name, ...settings })}`,
      async () => (await this.#client.call(createDevice, device)) || this.#client.call(getDevice, { name }),
    );
    this.#addedAtMs.set(name, this.#world.clock.monotonic());
  }

  /** Tries until the rule exists. */
  addRule(rule: RuleInput): Promise<void> {
    const exists = (): boolean => storedRule(this.#node.machine, rule.name) !== undefined;
    return this.#insist(
      `add the rule ${rule.name}`,
      async () => exists() || this.#client.call(createRule, rule),
    );
  }

  /** @returns whether it succeeded */
  set(name: string, value: DeviceValue): Promise<boolean> {
    this.#log(`set ${name} to ${value}`);
    return this.#client.call(setDevice, { name, value });
  }

  async stopForAWhile(): Promise<void> {
    const { id, isRunning } = this.#node.machine;
    if (this.stop !== "none" || !isRunning) return;
    this.stop = "uncertain";
    for (const watcher of this.stopWatchers) watcher();
    this.#log("stop everything");
    if (await this.#client.call(stopPins, { id, reason: "simulated" })) this.stop = "active";
    await this.wait(5_000, 20_000);
    this.stop = "uncertain";
    await this.#insist("clear the stop", () => this.#client.call(clearStop, { id }));
    this.stop = "none";
  }

  /** Acts at random intervals, until the faults end. */
  async every(meanMs: number, act: () => unknown): Promise<void> {
    for (;;) {
      await this.wait(2_000, 2 * meanMs);
      if (this.isDone) return;
      await act();
    }
  }

  wait(shortestMs: number, longestMs = shortestMs): Promise<void> {
    return sleep(this.#world.clock, between(this.#random, shortestMs, longestMs));
  }

  async #insist(wish: string, attempt: () => Promise<boolean>): Promise<void> {
    this.pending.add(wish);
    this.#log(wish);
    while (!(await attempt())) await this.wait(1_000, 3_000);
    this.pending.delete(wish);
  }

  #log(wish: string): void {
    this.#world.trace.add(this.#world.clock.monotonic(), `the resident wants to ${wish}`);
  }
}
