import { setDevice } from "@pi-controller/devices/contract";
import type { Random } from "@pi-controller/runtime";
import { between, GARAGE_CONTACT_GPIO, HEATER_GPIO, nameOn, RELAY_GPIOS } from "./house.ts";
import { timeOfDay } from "./model/berlin-time.ts";
import type { ClimateSettings, CoverCommand } from "./model/events.ts";
import type { NodeClient } from "./node-client.ts";
import type { WatchedNode } from "./watched-node.ts";
import { oneOf, someTemperature, sometimes } from "./wishes.ts";

/** Sets up, edits and operates one node's thermostat, covers and virtual devices. */
export class Appliances {
  readonly #node: WatchedNode;
  readonly #client: NodeClient;
  readonly #random: Random;

  constructor(node: WatchedNode, client: NodeClient, random: Random) {
    this.#node = node;
    this.#client = client;
    this.#random = random;
  }

  setUpSteps(): (() => Promise<unknown>)[] {
    const limit = { kind: "number", min: 15, max: 25, step: 0.5, initial: 20, unit: "°C" } as const;
    return [
      () => this.#client.saveDevice(this.#name("flag"), { kind: "switch", virtual: true }),
      () => this.#client.saveDevice(this.#name("limit"), limit),
      () => this.#saveHeater(),
      () => this.#saveClimate(),
      () => this.#saveShutter(),
      () => this.#saveGarage(),
    ];
  }

  edit(): Promise<void> {
    const chance = this.#random.next();
    if (chance < 0.5) return this.#saveClimate();
    return chance < 0.8 ? this.#saveShutter() : this.#saveGarage();
  }

  async operate(): Promise<void> {
    const random = this.#random;
    const node = this.#node;
    if (!node.isReady) return;
    const chance = random.next();
    if (chance < 0.2) return this.#setVirtual("flag", oneOf(random, [0, 1]));
    if (chance < 0.3) return this.#setVirtual("limit", Math.round(between(random, 36, 44)) / 2);
    if (chance < 0.4) return node.setGarage(!node.room.isGarageClosed);
    if (chance < 0.7) {
      const target = someTemperature(random, "°C");
      const value = oneOf(random, [target, target, target, "off", "on", "on", "manual", "auto"]);
      const forSeconds = value === "off" || value === target ? sometimes(random, 0.5, 3, 30) : undefined;
      node.note({ type: "climate-command", command: { value, forSeconds } });
      await this.#client.call(setDevice, { name: this.#name("climate"), value, forSeconds });
      return;
    }
    const name = this.#name(chance < 0.8 ? "garage" : "shutter");
    const more = chance < 0.8 ? "toggle" : oneOf<CoverCommand>(random, ["stop", "toggle", 30, 70]);
    const value = oneOf<CoverCommand>(random, ["open", "close", more]);
    node.note({ type: "cover-command", name, value });
    await this.#client.call(setDevice, { name, value });
  }

  async #setVirtual(what: "flag" | "limit", value: number): Promise<void> {
    const name = this.#name(what);
    const { acknowledged } = this.#node;
    acknowledged.delete(name);
    const given = what === "limit" ? value : value === 1 ? "on" : "off";
    if (await this.#client.call(setDevice, { name, value: given })) acknowledged.set(name, value);
  }

  async #saveHeater(): Promise<void> {
    const name = this.#name("heater");
    const maxOnSeconds = sometimes(this.#random, 0.4, 9, 20);
    const settings = { gpio: HEATER_GPIO, afterRestart: "off", class: "heater", maxOnSeconds } as const;
    if (await this.#client.saveDevice(name, { kind: "switch", ...settings }))
      this.#node.note({ type: "switch-saved", name, settings });
  }

  async #saveClimate(): Promise<void> {
    const random = this.#random;
    const name = this.#name("climate");
    const sensor = this.#name("air");
    if (this.#node.directory?.get(sensor)?.channels[0]?.unit !== "°C") return;
    const nowMs = this.#node.machine.clock.now();
    // The hour that daylight saving skips has rules of its own, which the thermostat's tests cover.
    const times = [60_000, 120_000].map((ms) => timeOfDay(nowMs + ms)).filter((at) => !/^0[23]:/.test(at));
    const schedule = ["12:00", ...times].map((at) => ({ at, target: someTemperature(random, "°C") }));
    const settings: ClimateSettings = {
      sensor,
      output: this.#name("heater"),
      mode: oneOf(random, ["heat", "cool"]),
      target: someTemperature(random, "°C"),
      schedule: random.next() < 0.6 ? schedule : undefined,
      hysteresis: between(random, 0.2, 2),
      minOnSeconds: sometimes(random, 0.5, 1, 8) ?? 0,
      minOffSeconds: sometimes(random, 0.5, 1, 8) ?? 0,
      overrideSeconds: 60,
      riseWithinSeconds: sometimes(random, 0.25, 4, 15),
      onStale: oneOf(random, ["off", "off", "on", "keep"]),
      staleAfterSeconds: sometimes(random, 0.5, 7, 15),
    };
    if (await this.#client.saveDevice(name, { kind: "thermostat", ...settings }))
      this.#node.note({ type: "climate-saved", name, settings });
  }

  async #saveShutter(): Promise<void> {
    const name = this.#name("shutter");
    const deadTimeMs = Math.round(between(this.#random, 100, 2_000));
    const settings = { travelSeconds: between(this.#random, 3, 15), deadTimeMs };
    const pins = { openGpio: RELAY_GPIOS.open, closeGpio: RELAY_GPIOS.close };
    if (await this.#client.saveDevice(name, { kind: "cover", ...pins, ...settings }))
      this.#node.note({ type: "cover-saved", name, settings });
  }

  async #saveGarage(): Promise<void> {
    const name = this.#name("garage");
    const settings = { travelSeconds: between(this.#random, 1, 5) };
    const pins = { gpio: RELAY_GPIOS.pulse, contactGpio: GARAGE_CONTACT_GPIO };
    if (await this.#client.saveDevice(name, { kind: "cover", ...pins, ...settings }))
      this.#node.note({ type: "cover-saved", name, settings });
  }

  #name(what: string): string {
    return nameOn(this.#node.machine, what);
  }
}
