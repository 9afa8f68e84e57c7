import type { DeviceState } from "@pi-controller/device-model";
import { RateLimiter, SingleTimer } from "@pi-controller/runtime";
import type { PayloadFields } from "@pi-controller/schema/payload";
import { type DeviceSettings, REPORT_RATE } from "../../contract/index.ts";
import { defaultStaleSeconds } from "../../mqtt/address.ts";
import type { DeviceRecord } from "../../records.ts";
import { UNKNOWN } from "../../states.ts";
import type { Driver, DriverComponents } from "../driver.ts";
import { ApiSource } from "../sources/api-source.ts";
import { readPayload } from "../sources/payload-reader.ts";
import type { ConnectionComponents, MqttConnection } from "./connection.ts";
import { Endpoint } from "./endpoint.ts";

/** A Shelly reports only changes, and Tasmota only every five minutes. */
const QUERY_EVERY_SECONDS = 30;

/** Hands a device's messages to an `ApiSource`, which reads, ages and saves the values. */
export class MqttSensor implements MqttConnection {
  readonly endpoint: Endpoint;
  #feed: Feed | undefined;

  constructor(components: ConnectionComponents, { settings }: DeviceRecord) {
    this.endpoint = new Endpoint(components, settings, {
      onReport: ({ fields }, origin) => {
        if (fields !== undefined && origin === "measurement") this.#feed?.take(fields);
      },
      onStatus: () => this.#feed?.onStatus(),
    });
  }

  driverFor(components: DriverComponents): Driver {
    this.#feed = new Feed(components, this.endpoint);
    return this.#feed;
  }

  close(): void {
    this.endpoint.close();
  }
}

class Feed implements Driver {
  readonly #components: DriverComponents;
  readonly #endpoint: Endpoint;
  readonly #settings: DeviceSettings;
  readonly #source: ApiSource;
  /** Just within the source's limit, so that a flood is thinned out and its last value is not refused. */
  readonly #rate = new RateLimiter({ ...REPORT_RATE, burst: REPORT_RATE.burst - 1, maxSenders: 1 });
  readonly #delay: SingleTimer;
  readonly #poll: SingleTimer;
  #waiting: PayloadFields | undefined;
  #state = UNKNOWN;
  #shown: DeviceState | undefined;
  #isRunning = false;

  constructor(components: DriverComponents, endpoint: Endpoint) {
    const { clock, record } = components;
    this.#components = components;
    this.#endpoint = endpoint;
    this.#settings = sourceSettingsOf(record);
    this.#source = new ApiSource({
      ...components,
      record: { ...record, settings: this.#settings },
      report: (state) => {
        this.#state = state;
        this.onStatus();
      },
    });
    this.#delay = new SingleTimer(clock, () => this.#flush());
    this.#poll = new SingleTimer(clock, () => this.#query());
  }

  async start(): Promise<void> {
    this.#isRunning = true;
    await this.#source.start();
    if (this.#endpoint.dialect.queries.length > 0) this.#query();
  }

  stop(): void {
    this.#isRunning = false;
    this.#delay.cancel();
    this.#poll.cancel();
    this.#source.stop();
  }

  distrustCard(): void {
    this.#source.distrustCard();
  }

  take(fields: PayloadFields): void {
    if (!this.#isRunning) return;
    const { ignored, refusals, values } = readPayload(this.#settings, fields);
    if (values.size + refusals.size > 0) {
      const unused = new Set(ignored);
      const used = Object.entries(fields).filter(([name]) => !unused.has(name));
      this.#waiting = {
        ...(values.size < this.#components.record.channels.length && this.#waiting),
        ...Object.fromEntries(used),
      };
    } else if (this.#state.status !== "ok" || ignored.length === 0) this.#waiting ??= fields;
    // Otherwise it is about something else: many devices use one topic for everything.
    this.#flush();
  }

  /** Its readings bridge a short loss of the broker. */
  onStatus(): void {
    const { outage } = this.#endpoint;
    const isBridged = outage?.status === "unknown" && this.#state.status === "ok";
    const state = outage === undefined || isBridged ? this.#state : outage;
    if (!this.#isRunning || state === this.#shown) return;
    this.#shown = state;
    this.#components.report(state);
  }

  #flush(): void {
    const fields = this.#waiting;
    if (fields === undefined) return;
    const waitMs = this.#rate.take("", this.#components.clock.monotonic());
    if (waitMs > 0) return this.#delay.ensure(Math.ceil(waitMs));
    this.#waiting = undefined;
    // The sensor's state shows a refusal.
    this.#source.acceptReport(fields).catch(() => undefined);
  }

  #query(): void {
    const seconds = Math.min(QUERY_EVERY_SECONDS, (this.#settings.staleAfterSeconds ?? Infinity) / 3);
    this.#poll.set(Math.max(1, seconds) * 1_000);
    this.#endpoint.query();
  }
}

function sourceSettingsOf({ channels: [channel], settings }: DeviceRecord): DeviceSettings {
  const { mqtt = {}, staleAfterSeconds = defaultStaleSeconds(mqtt) } = settings;
  const paths =
    mqtt.field === undefined || channel === undefined ? settings.paths : { [channel.name]: mqtt.field };
  return { ...settings, paths, staleAfterSeconds };
}
