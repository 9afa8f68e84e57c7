import { isDeepStrictEqual } from "node:util";
import { type DeviceState, detectsDanger } from "@pi-controller/device-model";
import { followResume, readSnapshot, type Snapshot } from "@pi-controller/device-model/snapshot";
import { SingleTimer, type Unsubscribe } from "@pi-controller/runtime";
import * as z from "zod";
import type { MqttAddress } from "../../contract/index.ts";
import type { Origin, Report } from "../../mqtt/dialects/dialect.ts";
import { readState } from "../../mqtt/words.ts";
import type { DeviceRecord } from "../../records.ts";
import { type Driver, type DriverComponents, failedState, timestamp } from "../driver.ts";
import { meansFailure, quoted } from "../sources/payload-reader.ts";
import type { ConnectionComponents, MqttConnection } from "./connection.ts";
import { Endpoint, type Received, wordOf } from "./endpoint.ts";

const UNCONFIRMED = "It has not reported since it was out of reach, so it may have changed";
/** Zigbee2MQTT saves its cache every five minutes, and the broker needs up to 90 seconds to notice that it is gone. */
const CACHE_LAGS_BY_MS = 390_000;
/** Covers an upgrade or a quick reboot. After that, a block must not rely on a state that may have changed unseen. */
const LONGEST_UNSEEN_MS = 120_000;
/** A retained state or an answer is newer than a snapshot, and has arrived by then. */
const ANSWERS_WITHIN_MS = 2_000;

const snapshotSchema = z.object({ closed: z.literal([0, 1]) });

/** A contact or detector on the broker. Only a state that it has just reported has a time. */
export class MqttContact implements MqttConnection {
  readonly endpoint: Endpoint;
  readonly #components: ConnectionComponents;
  readonly #address: MqttAddress;
  readonly #detectsDanger: boolean;
  readonly #firstAnswer: SingleTimer;
  #inherited: Snapshot | undefined;
  #stopResuming: Unsubscribe | undefined;
  #report: DriverComponents["report"] | undefined;
  #state: DeviceState | undefined;
  #shown: DeviceState | undefined;
  #warning: string | undefined;
  /** When it last reported a new state, by the monotonic clock. */
  #changedMs = -Infinity;
  /** Whether its bridge went down before it could save that state. */
  #isCacheBehind = false;
  #hasWoken = false;
  /** Set from a start, an outage or a failure until it reports live. A replay does not rule out a change in between. */
  #mayHaveChangedUnseen = true;

  constructor(components: ConnectionComponents, { settings }: DeviceRecord) {
    this.#components = components;
    this.#address = settings.mqtt ?? {};
    this.#detectsDanger = detectsDanger(settings);
    this.#firstAnswer = new SingleTimer(components.clock, () => this.#resume());
    this.endpoint = new Endpoint(components, settings, {
      onReport: (...report) => this.#onReport(...report),
      onStart: () => {
        this.#hasWoken = true;
      },
      onStatus: () => this.#onStatus(),
    });
  }

  driverFor({ report }: DriverComponents): Driver {
    return {
      resume: (snapshot) => {
        this.#inherited = snapshot;
        this.#awaitFirstAnswer();
      },
      snapshot: () => (this.#shown?.status === "ok" ? this.#shown.values : undefined),
      start: async () => {
        this.#report = report;
        this.#shown = undefined;
        this.#show();
      },
      stop: () => {
        this.#report = undefined;
      },
    };
  }

  close(): void {
    this.#firstAnswer.cancel();
    this.#stopResuming?.();
    this.endpoint.close();
  }

  #awaitFirstAnswer(): void {
    if (this.endpoint.outage !== undefined) this.#firstAnswer.cancel();
    else if (this.#inherited !== undefined) this.#firstAnswer.ensure(ANSWERS_WITHIN_MS);
  }

  #resume(): void {
    const snapshot = this.#inherited;
    this.#inherited = undefined;
    if (snapshot !== undefined)
      this.#stopResuming = followResume(snapshot, "passive", { onContinue: () => this.#restore(snapshot) });
  }

  #restore(snapshot: Snapshot): void {
    const { cause, lengthMs = Infinity } = snapshot.outage();
    // Only an orderly stop saves the latest state.
    const isRecent = (cause === "restart" || cause === "reboot") && lengthMs <= LONGEST_UNSEEN_MS;
    const values = readSnapshot(snapshot, () => snapshotSchema);
    if (!isRecent || values === undefined || this.#state !== undefined) return;
    this.#state = { status: "ok", values };
    this.#warning ??= UNCONFIRMED;
    this.#show();
  }

  #onReport(report: Report, origin: Origin, message: Received): void {
    const { bridge, isInverted } = this.endpoint.dialect;
    // A bridge sends null for whatever its cache lacks.
    const word = report.state === null && bridge === undefined ? "null" : wordOf(report);
    if (word === undefined) return;
    const isClosed = readState(word, this.#address, isInverted);
    // The answer to the first query is the state that it already had, unless the device has woken up to report.
    const isAdopted = this.#state === undefined && report.coverage === "full" && !this.#hasWoken;
    const isLive = origin === "measurement" ? !isAdopted : isHeard(message);
    const isAlarm = this.#detectsDanger && isClosed === true;
    // A real alarm can look like a bridge's replay. It is sent only once, so missing it is worse than acting on a cached state.
    const mayBeLive = isAlarm && origin !== "measurement" && !message.isOld && !this.#isCacheBehind;
    if (isClosed === undefined) this.#onOtherWord(word);
    else if (isLive || mayBeLive)
      this.#onMeasurement(Number(isClosed), isLive && isAlarm && this.#mayHaveChangedUnseen);
    else this.#onEarlierState(Number(isClosed));
    if (isClosed !== undefined) this.#mayHaveChangedUnseen &&= !isLive;
    this.#show();
  }

  /** @param isNewAlarm it counts even if the state is the same, because the alarm may have ended and begun again */
  #onMeasurement(closed: number, isNewAlarm: boolean): void {
    const { clock, now } = this.#components;
    const before = this.#state?.values["closed"];
    this.#warning = undefined;
    this.#isCacheBehind = false;
    if (closed === before && !isNewAlarm) return;
    const at = timestamp(now());
    this.#changedMs = clock.monotonic();
    const isChange = before !== undefined || isNewAlarm;
    this.#state = { status: "ok", values: { closed }, at, ...(isChange && { changedAt: at }) };
  }

  #onEarlierState(closed: number): void {
    const isSame = closed === this.#state?.values["closed"];
    if (!isSame && this.#isCacheBehind) return;
    this.#warning = undefined;
    this.#isCacheBehind = false;
    if (!isSame) this.#state = { status: "ok", values: { closed } };
  }

  #onOtherWord(word: string): void {
    const problem = `It reported ${quoted(word)}. If that is a state, name it in stateOn or stateOff`;
    this.#warning = meansFailure(word) ? undefined : problem;
    this.#mayHaveChangedUnseen ||= meansFailure(word);
    if (meansFailure(word) && this.#state?.status !== "failed")
      this.#state = failedState(problem, this.#components.now());
  }

  #onStatus(): void {
    const { dialect, hasBroker, outage } = this.endpoint;
    if (outage !== undefined && this.#state?.status === "ok") this.#warning = UNCONFIRMED;
    this.#mayHaveChangedUnseen ||= outage !== undefined;
    // While this node hears nothing, a cache may get ahead of it.
    if (!hasBroker) [this.#changedMs, this.#isCacheBehind] = [-Infinity, false];
    else if (outage !== undefined && dialect.bridge !== undefined)
      this.#isCacheBehind ||= this.#components.clock.monotonic() - this.#changedMs < CACHE_LAGS_BY_MS;
    this.#awaitFirstAnswer();
    this.#show();
  }

  #show(): void {
    const { outage, silence } = this.endpoint;
    const warning = this.#warning;
    const known =
      this.#state === undefined
        ? { ...silence, ...(warning && { problem: warning }) }
        : { ...this.#state, ...(warning && { warning }) };
    const state = outage ?? known;
    if (isDeepStrictEqual(state, this.#shown)) return;
    this.#shown = state;
    this.#report?.(state);
  }
}

/** A bridge has a link quality only once it has heard from the device, although its owner may filter that out. */
function isHeard({ fields, isOld }: Received): boolean {
  return !isOld && typeof fields["linkquality"] === "number";
}
