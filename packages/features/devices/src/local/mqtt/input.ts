import type { DeviceState } from "@pi-controller/device-model";
import { RateLimiter } from "@pi-controller/runtime";
import type { DeviceSettings } from "../../contract/index.ts";
import { readPress, readState } from "../../mqtt/words.ts";
import type { DeviceRecord } from "../../records.ts";
import { type Driver, type DriverComponents, timestamp } from "../driver.ts";
import { quoted } from "../sources/payload-reader.ts";
import type { ConnectionComponents, MqttConnection } from "./connection.ts";
import { Endpoint, wordOf } from "./endpoint.ts";

/** Some remotes repeat `hold` about once a second for as long as the button is down. */
const HOLD_REPEATS_WITHIN_MS = 1_500;
/** More than a finger can do. */
const PRESSES = { burst: 20, perSecond: 5, maxSenders: 1 };
const UNCONFIRMED = "It has not reported since it was out of reach, so it may have changed";

/** A contact or a button. */
export class MqttInput implements MqttConnection {
  readonly endpoint: Endpoint;
  readonly #components: ConnectionComponents;
  readonly #settings: DeviceSettings;
  readonly #presses = new RateLimiter(PRESSES);
  #report: DriverComponents["report"] | undefined;
  #state: DeviceState | undefined;
  #warning: string | undefined;
  #heldAtMs = -Infinity;
  /** A fingerprint of the last report. */
  #shown = "";

  constructor(components: ConnectionComponents, { settings }: DeviceRecord) {
    const isButton = settings.kind === "button";
    this.#components = components;
    this.#settings = settings;
    if (isButton) this.#state = { status: "ok", values: { pressed: 0 } };
    this.endpoint = new Endpoint(components, settings, {
      onReport: (report, origin) => {
        const isOld = origin !== "measurement";
        const word = wordOf(report);
        if (word === undefined) return;
        if (!isButton) this.#onState(word, isOld);
        else if (!isOld) this.#onAction(word);
      },
      onStatus: () => {
        if (!isButton && this.#state?.status === "ok" && this.endpoint.outage !== undefined)
          this.#warning = UNCONFIRMED;
        this.#show();
      },
    });
  }

  driverFor({ report }: DriverComponents): Driver {
    return {
      start: async () => {
        this.#report = report;
        this.#shown = "";
        this.#show();
      },
      stop: () => {
        this.#report = undefined;
      },
    };
  }

  close(): void {
    this.endpoint.close();
  }

  #onState(word: string, isOld: boolean): void {
    const isClosed = readState(word, this.#settings.mqtt ?? {}, this.endpoint.dialect.isInverted);
    const before = this.#state?.values["closed"];
    const at = timestamp(this.#components.now());
    this.#warning =
      isClosed === undefined
        ? `It reported ${quoted(word)}. If that is a state, name it in stateOn or stateOff`
        : undefined;
    if (isClosed !== undefined && before !== Number(isClosed)) {
      const times = isOld ? {} : { at, ...(before !== undefined && { changedAt: at }) };
      this.#state = { status: "ok", values: { closed: Number(isClosed) }, ...times };
    }
    this.#show();
  }

  #onAction(action: string): void {
    const { clock, now } = this.#components;
    const press = readPress(action, this.#settings.mqtt ?? {});
    const isRepeat = press === "long" && clock.monotonic() - this.#heldAtMs < HOLD_REPEATS_WITHIN_MS;
    this.#heldAtMs = press === "long" ? clock.monotonic() : -Infinity;
    if (press === undefined || isRepeat || this.#presses.take("", clock.monotonic()) > 0) return;
    const at = timestamp(now());
    this.#state = { status: "ok", values: { pressed: 0 }, at, changedAt: at };
    this.#report?.({ ...this.#state, values: { pressed: 1 } });
    this.#report?.({ ...this.#state, press });
    this.#shown = JSON.stringify(this.#state);
  }

  #show(): void {
    const { outage, silence } = this.endpoint;
    const warning = this.#warning;
    const known =
      this.#state === undefined
        ? { ...silence, ...(warning && { problem: warning }) }
        : { ...this.#state, ...(warning && { warning }) };
    const fingerprint = JSON.stringify(outage ?? known);
    if (fingerprint === this.#shown) return;
    this.#shown = fingerprint;
    this.#report?.(outage ?? known);
  }
}
