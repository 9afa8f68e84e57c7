import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type DeviceValue, getDevice, setDevice } from "@pi-controller/devices/contract";
import { expect } from "vitest";
import { repositoryRoot } from "../../../../scripts/processes.ts";
import type { Board } from "../board.ts";
import { type Day, expectTimes, SECOND_MS, spring } from "../calendar.ts";
import { House, type Pi } from "../house.ts";
import { type ExampleKey, findExample } from "./find-example.ts";

/** A page's claims about one of its examples. */
export interface Scenario extends ExampleKey {
  /** The devices that the example takes for granted: their settings in YAML, by name. */
  readonly given?: Readonly<Record<string, string>>;
  /** Tests by title. Each gets a house of its own. */
  readonly claims: Readonly<Record<string, (trial: Trial) => Promise<void>>>;
}

/** @param time such as `07:30` on Thursday 26 March, or `Sat 07:30`. On Thursday, the sun rises at 05:55:06 and sets at 18:30 */
function at(time: string): number {
  const [clock = "", day = "Thu"] = time.split(" ").toReversed();
  return spring.at(day as Day, clock);
}

/** One example in a house, with which a test acts like a reader of the page: step by step. */
export class Trial {
  /** The reading of every BME280 and DS18B20. NaN is a failure. */
  celsius = 20;
  readonly #scenario: Scenario;
  #text: string;
  #house: House | undefined;

  constructor(scenario: Scenario) {
    this.#scenario = scenario;
    this.#text = findExample(scenario).text;
  }

  get house(): House {
    if (this.#house === undefined) throw new Error("The trial has not started");
    return this.#house;
  }

  /** The board of the Pi that the example names, or else that of pi-a. */
  get board(): Board {
    return this.house.boards[this.#pi];
  }

  get #pi(): Pi {
    return this.#text.includes("node: pi-b") ? "pi-b" : "pi-a";
  }

  /** Fails unless the page still gives this advice. @returns the advice */
  advice(quote: string): string {
    expect(readFileSync(join(repositoryRoot, this.#scenario.page), "utf8")).toContain(quote);
    return quote;
  }

  /** Changes the example before it is applied. */
  replace(original: string | RegExp, replacement: string): void {
    expect(this.#text).toMatch(original);
    this.#text = this.#text.replaceAll(original, replacement);
  }

  /** Starts the Pis, and applies the example at this time. @param lowPins the inputs that are connected to ground */
  async start(time: string, ...lowPins: number[]): Promise<void> {
    this.#house = new House(spring, at(time));
    if (this.#text.includes("alert")) this.house.alertSlowdown = 1;
    this.board.chips.set("bme280", () => ({ temperature: this.celsius, humidity: 50, pressure: 1_013 }));
    this.board.chips.set("ds18b20", () => ({ temperature: this.celsius }));
    for (const gpio of lowPins) this.board.drive(gpio, "low");
    await this.house.start();
    for (const [name, settings] of Object.entries(this.#scenario.given ?? {}))
      await this.saveDevice(name, settings);
    await this.until(time);
    const isHomeFile = /^(devices|rules):/m.test(this.#text);
    const file = isHomeFile
      ? this.#text
      : `rules:\n  - name: example\n${this.#text.replaceAll(/^/gm, "    ")}`;
    await this.house.applyText(file, this.#scenario.page);
  }

  saveDevice(name: string, settings: string): Promise<void> {
    return this.house.applyText(`devices: [{ name: ${name}, node: ${this.#pi}, ${settings} }]`);
  }

  saveRule(name: string, fields: string): Promise<void> {
    return this.house.applyText(`rules: [{ name: ${name}, ${fields} }]`);
  }

  until(time: string): Promise<void> {
    return this.house.live(at(time));
  }

  async tap(time: string, name: string, value: DeviceValue): Promise<void> {
    await this.until(time);
    await this.house.call(setDevice, { name, value });
  }

  /** Gives an input a level from one time to another, and then the opposite level. */
  async hold(gpio: number, level: "high" | "low", [from, to]: readonly [string, string]): Promise<void> {
    await this.until(from);
    this.board.drive(gpio, level);
    await this.until(to);
    this.board.drive(gpio, level === "low" ? "high" : "low");
  }

  /** @param changes °C by time */
  async temperatures(changes: Readonly<Record<string, number>>): Promise<void> {
    for (const [time, celsius] of Object.entries(changes)) {
      await this.until(time);
      this.celsius = celsius;
    }
  }

  async cutPower(from: string, to: string): Promise<void> {
    this.house.cutPower(this.#pi, at(from), at(to));
    await this.until(to);
  }

  async mainValueOf(name: string): Promise<number | undefined> {
    return Object.values((await this.house.call(getDevice, { name })).state.values)[0];
  }

  /** Expects that a relay has so far gone on, off, on and so forth at exactly these times. */
  expectEdges(gpio: number, times: readonly string[], toleranceSeconds = 7): void {
    expectTimes(this.board.edgesOf(gpio), times.map(at), toleranceSeconds * SECOND_MS);
  }

  expectAlerts(title: string, times: readonly string[]): void {
    expectTimes(this.house.alertTimes(title), times.map(at), 15 * SECOND_MS);
  }
}
