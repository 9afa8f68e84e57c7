import { isDeepStrictEqual } from "node:util";
import type { DeviceState, Press } from "@pi-controller/device-model";
import { readSnapshot, type Snapshot } from "@pi-controller/device-model/snapshot";
import { RateLimiter } from "@pi-controller/runtime";
import type { PayloadFields } from "@pi-controller/schema/payload";
import * as z from "zod";
import type { Origin, Report } from "../../mqtt/dialects/dialect.ts";
import type { DeviceRecord } from "../../records.ts";
import { type Driver, type DriverComponents, timestamp } from "../driver.ts";
import type { ConnectionComponents, MqttConnection } from "./connection.ts";
import { Endpoint, wordOf } from "./endpoint.ts";
import { Gestures } from "./gestures.ts";
import { Repeats } from "./repeats.ts";

/** More than a finger can do. */
const PRESSES = { burst: 20, perSecond: 5, maxSenders: 1 };

const snapshotSchema = z.object({ lastId: z.string() });

/** A button on the broker. */
export class MqttButton implements MqttConnection {
  readonly endpoint: Endpoint;
  readonly #components: ConnectionComponents;
  readonly #presses = new RateLimiter(PRESSES);
  readonly #repeats: Repeats;
  readonly #gestures: Gestures;
  /** Undefined while no driver runs. */
  #driver: DriverComponents | undefined;
  #state: DeviceState = { status: "ok", values: { pressed: 0 } };
  #shown: DeviceState | undefined;

  constructor(components: ConnectionComponents, { settings }: DeviceRecord) {
    const { clock } = components;
    this.#components = components;
    this.#repeats = new Repeats(clock, settings.mqtt ?? {});
    this.#gestures = new Gestures({ clock, onPress: (press) => this.#onPress(press) }, settings.mqtt ?? {});
    this.endpoint = new Endpoint(components, settings, {
      onReport: (report, origin, { fields }) => this.#onReport(report, origin, fields),
      onStatus: () => this.#onStatus(),
    });
  }

  driverFor(components: DriverComponents): Driver {
    return {
      resume: (snapshot) => this.#resume(snapshot),
      snapshot: () => (this.#repeats.lastId === undefined ? undefined : { lastId: this.#repeats.lastId }),
      start: async () => {
        this.#driver = components;
        this.#shown = undefined;
        this.#onStatus();
      },
      stop: () => {
        this.#driver = undefined;
      },
    };
  }

  close(): void {
    this.#gestures.stop();
    this.endpoint.close();
  }

  /** The last event stays a past one after any outage, so this needs no verdict from `resume`. */
  #resume(snapshot: Snapshot): void {
    const saved = readSnapshot(snapshot, () => snapshotSchema);
    if (saved !== undefined) this.#repeats.restore(saved.lastId, snapshot.outage().lengthMs ?? Infinity);
  }

  #onReport(report: Report, origin: Origin, message: PayloadFields): void {
    if (report.state === undefined) return;
    const action = wordOf(report);
    const { lastId } = this.#repeats;
    const isRepeat = this.#repeats.isRepeat(action ?? "", message);
    if (action !== undefined && origin === "measurement" && !isRepeat) this.#gestures.take(action);
    if (this.#driver === undefined || this.#repeats.lastId === lastId) return;
    const { record, snapshots } = this.#driver;
    snapshots.changed(record.id);
    snapshots.retake(record.id);
  }

  #onPress(press: Press): void {
    const { clock, now } = this.#components;
    if (this.#presses.take("", clock.monotonic()) > 0) return;
    const at = timestamp(now());
    this.#state = { status: "ok", values: { pressed: 0 }, at, changedAt: at };
    this.#driver?.report({ ...this.#state, values: { pressed: 1 } });
    this.#driver?.report({ ...this.#state, press });
    this.#shown = this.#state;
  }

  #onStatus(): void {
    this.#repeats.setListening(this.endpoint.hasBroker);
    const state = this.endpoint.outage ?? this.#state;
    if (isDeepStrictEqual(state, this.#shown)) return;
    this.#shown = state;
    this.#driver?.report(state);
  }
}
