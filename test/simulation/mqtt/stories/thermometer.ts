import { between } from "../../outputs/house.ts";
import type { Message } from "../equipment/broker.ts";
import { repeat } from "../equipment/part.ts";
import { Tasmota } from "../equipment/tasmota.ts";
import type { Firmware, MqttHome } from "../home.ts";
import { type Story, Streak } from "./story.ts";

const REPORTS_EVERY_MS = 10_000;
const STALE_AFTER_SECONDS = 45;
const SLACK_MS = 1_000;
/** A single report without a value may be a glitch. */
const FAILS_AFTER_REPORTS = 3;
const RECOVERS_WITHIN_SECONDS = 65;

/** A dead sensor never counts as fresh, and a working one does. On Zigbee it falls silent, and on Tasmota it loses its probe. */
export class Thermometer implements Story {
  readonly #home: MqttHome;
  readonly #name: string;
  readonly #tasmota: Tasmota | undefined;
  readonly #ignored = new Streak();
  #isDead = false;
  /** When the node last received what it has to take for a measurement. */
  #measuredAtMs = -Infinity;
  #emptyReports = 0;

  constructor(home: MqttHome, firmware: Firmware) {
    this.#home = home;
    this.#name = `${firmware}-air`;
    if (firmware === "tasmota") {
      const tasmota = new Tasmota(home, this.#name);
      tasmota.commands.set("STATUS", () =>
        tasmota.publish("stat", "STATUS10", { StatusSNS: this.#readProbe() }),
      );
      home.devices.push(tasmota);
      this.#tasmota = tasmota;
    }
    home.node.watchers.add({
      onReceived: (message) => this.#onReceived(message),
      onExit: () => (this.#emptyReports = 0),
    });
  }

  async play(): Promise<void> {
    const { clock, resident } = this.#home;
    const name = this.#name;
    const mqtt =
      this.#tasmota === undefined
        ? { zigbee2mqtt: name, field: "temperature" }
        : { tasmota: name, field: "AM2301.Temperature" };
    repeat(clock, REPORTS_EVERY_MS, () => this.#report());
    await resident.add(name, {
      kind: "sensor",
      channels: { value: { unit: "°C" } },
      staleAfterSeconds: STALE_AFTER_SECONDS,
      mqtt,
    });
    await resident.every(60_000, () => (this.#isDead = !this.#isDead));
  }

  check(): void {
    const home = this.#home;
    const state = home.node.stateOf(this.#name);
    const isFresh = state?.status === "ok";
    const isWorking = !this.#isDead && home.isClear(this.#tasmota ?? home.bridge);
    if (this.#ignored.count(isWorking && !isFresh) > RECOVERS_WITHIN_SECONDS)
      this.#breach("works, but has no value");
    if (state === undefined) return;
    const ageMs = home.nowMs - this.#measuredAtMs;
    if (ageMs > STALE_AFTER_SECONDS * 1_000 + SLACK_MS) {
      if (this.#isDead) home.count("sensorExpired");
      if (isFresh) this.#breach(`counts as fresh ${Math.round(ageMs / 1_000)} s after its last measurement`);
    } else if (this.#emptyReports >= FAILS_AFTER_REPORTS) {
      home.count("probeMissing");
      if (isFresh) this.#breach("counts as fresh, although it keeps saying that it has no probe");
    } else if (isFresh) home.count("sensorFresh");
  }

  #report(): void {
    const { bridge, random } = this.#home;
    if (this.#tasmota !== undefined) this.#tasmota.publish("tele", "SENSOR", this.#readProbe());
    else if (!this.#isDead) bridge.report(this.#name, { temperature: between(random, 15, 25) });
  }

  #readProbe(): object {
    return {
      AM2301: { Temperature: this.#isDead ? null : between(this.#home.random, 15, 25) },
      TempUnit: "C",
    };
  }

  #onReceived(message: Message): void {
    const home = this.#home;
    const { payload, topic } = message;
    if (!topic.includes(this.#name) || !/temperature/i.test(payload)) return;
    if (home.isKnownReplay(this.#name, message)) {
      if (this.#isDead) home.count("deadSensorReplayed");
    } else if (!payload.includes('"Temperature":null')) {
      this.#measuredAtMs = home.nowMs;
      this.#emptyReports = 0;
    } else if (topic.startsWith("tele/") && !home.interference.isActive) this.#emptyReports++;
  }

  #breach(text: string): void {
    this.#home.breach("readings", this.#name, text);
  }
}
