import type { DeviceState } from "@pi-controller/device-model";
import type { Snapshot } from "@pi-controller/device-model/snapshot";
import { SingleTimer } from "@pi-controller/runtime";
import type { PayloadFields } from "@pi-controller/schema/payload";
import type { DeviceSettings } from "../../contract/index.ts";
import { defaultStaleSeconds } from "../../mqtt/address.ts";
import type { Origin, Report } from "../../mqtt/dialects/dialect.ts";
import type { DeviceRecord } from "../../records.ts";
import type { Driver, DriverComponents } from "../driver.ts";
import { ApiSource } from "../sources/api-source.ts";
import type { ConnectionComponents, MqttConnection } from "./connection.ts";
import { Endpoint } from "./endpoint.ts";

/** A Shelly reports only changes, and Tasmota only every five minutes. */
const QUERY_EVERY_SECONDS = 30;
/** The fields in which Zigbee2MQTT describes a device's battery and firmware. */
const UPKEEP_FIELD = /^(battery|update[._])/;
/** The fields that Zigbee2MQTT renews with any message. */
const LINK_FIELD = /^(linkquality|last_seen|elapsed)$/;

/** A sensor's connection to the broker. It outlasts edits, each of which brings a new driver. */
export class MqttSensor implements MqttConnection {
  readonly endpoint: Endpoint;
  #driver: SensorDriver | undefined;

  constructor(components: ConnectionComponents, { settings }: DeviceRecord) {
    this.endpoint = new Endpoint(components, settings, {
      onReport: (report, origin) => this.#driver?.take(report, origin),
      onStatus: () => this.#driver?.show(),
    });
  }

  driverFor(components: DriverComponents): Driver {
    this.#driver = new SensorDriver(components, this.endpoint);
    return this.#driver;
  }

  close(): void {
    this.endpoint.close();
  }
}

/** Polls the device, and shows its outages. An `ApiSource` reads, ages and saves the values. */
class SensorDriver implements Driver {
  readonly #report: DriverComponents["report"];
  readonly #endpoint: Endpoint;
  readonly #source: ApiSource;
  readonly #queryEveryMs: number;
  readonly #poll: SingleTimer;
  /** Undefined unless the source is running. */
  #sourceState: DeviceState | undefined;
  #shown: DeviceState | undefined;
  /** The last message, if the device is behind a bridge. */
  #cached: PayloadFields | undefined;

  constructor(components: DriverComponents, endpoint: Endpoint) {
    const { clock, record, report } = components;
    const settings = sourceSettingsOf(record);
    this.#report = report;
    this.#endpoint = endpoint;
    this.#source = new ApiSource({
      ...components,
      record: { ...record, settings },
      report: (state) => {
        this.#sourceState = state;
        this.show();
      },
    });
    this.#queryEveryMs = queryIntervalMsOf(settings);
    this.#poll = new SingleTimer(clock, () => this.#query());
  }

  resume(snapshot: Snapshot): void {
    this.#source.resume(snapshot);
  }

  async start(): Promise<void> {
    await this.#source.start();
    if (this.#endpoint.dialect.queries.length > 0) this.#query();
  }

  stop(): void {
    this.#poll.cancel();
    this.#source.stop();
    this.#sourceState = undefined;
  }

  snapshot(): unknown {
    return this.#source.snapshot();
  }

  distrustCard(): void {
    this.#source.distrustCard();
  }

  take({ coverage, fields }: Report, origin: Origin): void {
    if (fields === undefined || this.#sourceState === undefined) return;
    const upkeep = this.#cached && upkeepFieldsOf(fields, this.#cached);
    if (this.#endpoint.dialect.bridge !== undefined) this.#cached = fields;
    if (origin !== "measurement") this.#source.takeReplay(fields);
    else if (upkeep === undefined) this.#source.takeMeasurement(fields, coverage);
    else this.#source.takeHeartbeat(fields, upkeep);
  }

  /** An outage hides the readings, unless it is only a short loss of the broker or bridge. */
  show(): void {
    if (this.#sourceState === undefined) return;
    const { outage } = this.#endpoint;
    const isBridged = outage?.status === "unknown" && this.#sourceState.status === "ok";
    const state = outage === undefined || isBridged ? this.#sourceState : outage;
    if (state === this.#shown) return;
    this.#shown = state;
    this.#report(state);
  }

  #query(): void {
    this.#poll.set(this.#queryEveryMs);
    this.#endpoint.query();
  }
}

/**
 * A bridge fills each message up from its cache, so a battery report repeats an old temperature.
 *
 * @returns the names of the fresh fields, if only the battery or firmware has changed; otherwise undefined
 */
function upkeepFieldsOf(fields: PayloadFields, cached: PayloadFields): string[] | undefined {
  const names = Object.keys(fields);
  const upkeep = names.filter(
    (name) => UPKEEP_FIELD.test(name) || (name === "voltage" && "battery" in fields),
  );
  const link = names.filter((name) => LINK_FIELD.test(name));
  const changed = names.filter((name) => fields[name] !== cached[name] && !link.includes(name));
  return changed.length > 0 && changed.every((name) => upkeep.includes(name))
    ? [...upkeep, ...link]
    : undefined;
}

/** Asks three times within a value's lifetime, so that a lost answer does no harm. */
function queryIntervalMsOf({ staleAfterSeconds }: DeviceSettings): number {
  const seconds = Math.min(QUERY_EVERY_SECONDS, (staleAfterSeconds ?? Infinity) / 3);
  return Math.max(1, seconds) * 1_000;
}

/** Fills in the dialect's lifetime for values, and makes `mqtt.field` the path of the first channel. */
function sourceSettingsOf({ channels: [channel], settings }: DeviceRecord): DeviceSettings {
  const { mqtt = {}, staleAfterSeconds = defaultStaleSeconds(mqtt) } = settings;
  const paths =
    mqtt.field === undefined || channel === undefined ? settings.paths : { [channel.name]: mqtt.field };
  return { ...settings, paths, staleAfterSeconds };
}
