import type { DeviceState } from "@pi-controller/device-model";
import { SingleTimer, type Unsubscribe } from "@pi-controller/runtime";
import { isShutter } from "../../contract/index.ts";
import type { Report } from "../../mqtt/dialects/dialect.ts";
import { isWord } from "../../mqtt/words.ts";
import type { DeviceRecord } from "../../records.ts";
import {
  type Cause,
  CLOSED,
  type Direction,
  type DriveStatus,
  OPEN,
  type Order,
  type RemoteDrive,
} from "../cover/drive.ts";
import { invalidCommand, problemOf } from "../driver.ts";
import { NO_PIN } from "../drivers.ts";
import type { HeldPin } from "../reservations.ts";
import type { ConnectionComponents, MqttConnection, Stops } from "./connection.ts";
import { Endpoint, wordOf } from "./endpoint.ts";

/** Many motors report nothing until they have arrived. */
const DEFAULT_TRAVEL_SECONDS = 120;
const REPORTS_WITHIN_MS = 5_000;
const TOLERANCE_PERCENT = 2;
/** Nothing announces the end of an emergency stop. */
const CHECK_STOP_MS = 1_000;
const BY_STOP: Cause = { by: { type: "stop" }, source: "stop", text: "a safety stop ended its movement" };
const BY_OTHERS: Cause = { by: { type: "mqtt" }, source: "command", text: "set by MQTT" };

/** A cover that runs its own motor, and reports where it is. */
export class MqttCover implements MqttConnection, RemoteDrive {
  readonly endpoint: Endpoint;
  readonly pin: HeldPin = { ...NO_PIN, drive: this };
  onChange: RemoteDrive["onChange"];
  readonly #components: ConnectionComponents;
  readonly #stops: Stops;
  readonly #record: () => DeviceRecord;
  readonly #unobserve: Unsubscribe;
  readonly #arrival: SingleTimer;
  readonly #stopCheck: SingleTimer;
  #status: DriveStatus = { position: undefined, motion: "stopped", cause: undefined };
  #lastDirection: Direction = "opening";
  #hasPositions = false;
  /** A stop could not be sent, and is due as soon as the cover can be reached. */
  #owesStop = false;
  /** Whether the device itself has said that it is moving. */
  #isSeenMoving = false;
  /** When the last of our own movements ended, by the monotonic clock. Its last reports come after that. */
  #endedAtMs = -Infinity;

  constructor(components: ConnectionComponents, stops: Stops, record: () => DeviceRecord) {
    this.#components = components;
    this.#stops = stops;
    this.#record = record;
    this.#arrival = new SingleTimer(components.clock, () => {
      this.#rest();
      this.#changed();
    });
    this.#stopCheck = new SingleTimer(components.clock, () => this.#changed());
    this.#stopCheck.set(CHECK_STOP_MS);
    this.endpoint = new Endpoint(components, record().settings, {
      onReport: (report, origin) => this.#onReport(report, origin === "replay"),
      onStatus: () => {
        if (this.#owesStop) this.#sendStop();
        this.#changed();
      },
    });
    this.#unobserve = stops.observeHalts({
      onHalt: () => {
        this.#haltShutter();
        this.#changed();
      },
      unconfirmed: () => (this.#owesStop ? record().name : undefined),
    });
  }

  get status(): DriveStatus {
    return this.#status;
  }

  get health(): DeviceState {
    const stop = this.#stops.stopRefusal();
    return (
      this.endpoint.outage ??
      (stop === undefined
        ? { status: "ok", values: {} }
        : { status: "stopped", values: {}, problem: problemOf(stop) })
    );
  }

  async obey(order: Order, cause: Cause): Promise<void> {
    const target = order === "toggle" ? this.#toggled() : order;
    if (target === "stop") this.#halt(cause);
    else this.#move(target, cause);
    this.#changed();
  }

  close(): void {
    if (this.#status.target !== undefined) this.#haltShutter();
    this.#arrival.cancel();
    this.#stopCheck.cancel();
    this.#unobserve();
    this.endpoint.close();
  }

  #move(target: number, cause: Cause): void {
    const { motion, position } = this.#status;
    const messages = this.endpoint.dialect.move(target);
    if (messages.length === 0)
      throw invalidCommand("value", "must be open, close or stop without mqtt.positionTopic");
    this.endpoint.send(messages);
    if (motion === "stopped" && isNear(position, target)) return;
    this.#status = { position, motion, target, cause };
    this.#isSeenMoving = false;
    this.#begin(target === OPEN || target > (position ?? CLOSED) ? "opening" : "closing");
  }

  #begin(motion: Direction): void {
    const { travelSeconds = DEFAULT_TRAVEL_SECONDS } = this.#record().settings;
    this.#status = { ...this.#status, motion };
    this.#lastDirection = motion;
    this.#arrival.set(travelSeconds * 1_000 + REPORTS_WITHIN_MS);
  }

  #sendStop(): void {
    this.#owesStop &&= this.endpoint.outage !== undefined;
    this.endpoint.send(this.endpoint.dialect.move("stop"));
  }

  #halt(cause: Cause): void {
    this.#owesStop ||= this.#status.motion !== "stopped";
    this.#sendStop();
    if (this.#status.motion !== "stopped") this.#status = { ...this.#status, target: undefined, cause };
    this.#endedAtMs = this.#components.clock.monotonic();
    this.#rest();
  }

  /** Some motors take a stop at rest as the order to go to their favourite position. */
  #haltShutter(): void {
    if (this.#status.motion !== "stopped" && isShutter(this.#record().settings)) this.#halt(BY_STOP);
  }

  #rest(): void {
    const { cause, position, target } = this.#status;
    const hasMissed = target !== undefined && !isNear(position, target);
    if (target !== undefined) this.#endedAtMs = this.#components.clock.monotonic();
    this.#arrival.cancel();
    this.#isSeenMoving = false;
    this.#status = {
      position,
      motion: "stopped",
      cause,
      warning: hasMissed ? `It did not report reaching ${target} %` : undefined,
    };
  }

  #toggled(): number | "stop" {
    const { motion, position } = this.#status;
    if (motion !== "stopped" && isShutter(this.#record().settings)) return "stop";
    if (motion === "stopped" && (position === CLOSED || position === OPEN)) return OPEN - position;
    return this.#lastDirection === "opening" ? CLOSED : OPEN;
  }

  #onReport(report: Report, isOld: boolean): void {
    const before = this.#status;
    const word = wordOf(report)?.toLowerCase() ?? "";
    const end = this.#endOf(word);
    this.#hasPositions ||= report.percent !== undefined;
    // With positions, "open" only means that it is not closed.
    const position = report.percent ?? (this.#hasPositions ? undefined : end) ?? before.position;
    const hasMoved = before.position !== undefined && position !== before.position;
    const direction = !isOld && (word === "opening" || word === "closing") ? word : undefined;
    const isOurs =
      before.target !== undefined || this.#components.clock.monotonic() - this.#endedAtMs < REPORTS_WITHIN_MS;
    const isForeign = !isOurs && (hasMoved || direction !== undefined);
    this.#status = { ...before, position, ...(isForeign && { cause: BY_OTHERS, warning: undefined }) };
    if (direction !== undefined) {
      this.#isSeenMoving = true;
      this.#begin(direction);
      if (this.#stops.stopRefusal() !== undefined && isForeign) this.#haltShutter();
    } else if (
      this.#isSeenMoving ? end !== undefined || word.startsWith("stop") : isNear(position, before.target)
    )
      this.#rest();
    this.#changed(isForeign);
  }

  #endOf(word: string): number | undefined {
    const { stateOff = "close", stateOn = "open" } = this.#record().settings.mqtt ?? {};
    if (isWord(word, stateOn)) return OPEN;
    return isWord(word, stateOff) || word === "closed" ? CLOSED : undefined;
  }

  #changed(isForeign = false): void {
    if (this.#stops.stopRefusal() !== undefined) this.#stopCheck.ensure(CHECK_STOP_MS);
    this.onChange?.(isForeign);
  }
}

function isNear(position: number | undefined, target: number | undefined): boolean {
  return position !== undefined && target !== undefined && Math.abs(position - target) <= TOLERANCE_PERCENT;
}
