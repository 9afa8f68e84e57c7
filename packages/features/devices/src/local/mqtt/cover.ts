import type { DeviceState } from "@pi-controller/device-model";
import { type Clock, SingleTimer, type Unsubscribe } from "@pi-controller/runtime";
import { isShutter } from "../../contract/index.ts";
import type { Origin, Report } from "../../mqtt/dialects/dialect.ts";
import type { DeviceRecord } from "../../records.ts";
import {
  type Cause,
  CLOSED,
  type Direction,
  type DriveStatus,
  isEnd,
  OPEN,
  type Order,
  type RemoteDrive,
} from "../cover/drive.ts";
import { invalidCommand, problemOf } from "../driver.ts";
import { NO_PIN } from "../drivers.ts";
import type { HeldPin } from "../reservations.ts";
import type { ConnectionComponents, MqttConnection, Stops } from "./connection.ts";
import { CoverStop } from "./cover-stop.ts";
import { Endpoint } from "./endpoint.ts";
import { REPORTS_WITHIN_MS, ReportedCover, type Sign } from "./reported-cover.ts";

/** How often an order that shows no effect is sent again. A block's order has no such limit. */
const MAX_REPEATS = 2;
const MAX_REPEAT_DELAY_MS = 60_000;
/** Nothing announces the end of an emergency stop. */
const CHECK_STOP_MS = 1_000;
const BY_STOP: Cause = {
  by: { type: "stop" },
  source: "stop",
  text: "its movement ended when outputs were stopped",
};
const BY_OTHERS: Cause = { by: { type: "mqtt" }, source: "command", text: "set by MQTT" };

/** A cover that runs its own motor. This class holds what is wanted of it, and repeats that until its reports agree. */
export class MqttCover implements MqttConnection, RemoteDrive {
  readonly endpoint: Endpoint;
  readonly pin: HeldPin = { ...NO_PIN, drive: this };
  onChange: RemoteDrive["onChange"];
  readonly #clock: Clock;
  readonly #stops: Stops;
  readonly #record: () => DeviceRecord;
  readonly #reported: ReportedCover;
  readonly #stop: CoverStop;
  readonly #unobserve: Unsubscribe;
  readonly #arrival: SingleTimer;
  readonly #repeat: SingleTimer;
  readonly #stopCheck: SingleTimer;
  /** Where our current order sends it. */
  #target: number | undefined;
  /** Where a block wants it. */
  #heldAt: number | undefined;
  /** The target that it has failed to reach. */
  #missed: number | undefined;
  #repeats = 0;
  /** Whether the current emergency stop has gone out since the cover was last out of reach. */
  #hasSentEmergencyStop = false;
  #cause: Cause | undefined;
  #lastDirection: Direction = "opening";
  /** When the last of our own movements ended, by the monotonic clock. Its last reports come after that. */
  #endedAtMs = -Infinity;

  constructor(components: ConnectionComponents, stops: Stops, record: () => DeviceRecord) {
    const { clock } = components;
    this.#clock = clock;
    this.#stops = stops;
    this.#record = record;
    this.#arrival = new SingleTimer(clock, () => this.#onOverdue());
    this.#repeat = new SingleTimer(clock, () => this.#repeatOrder());
    this.#stopCheck = new SingleTimer(clock, () => this.#changed());
    this.#stopCheck.set(CHECK_STOP_MS);
    this.endpoint = new Endpoint(components, record().settings, {
      onReport: (report, origin) => this.#onReport(report, origin),
      onStatus: () => {
        this.#stop.onStatus();
        this.#changed();
      },
    });
    this.#reported = new ReportedCover(clock, this.endpoint.dialect, () => record().settings);
    this.#stop = new CoverStop({
      clock,
      endpoint: this.endpoint,
      reported: this.#reported,
      isEmergency: () => this.#isStopped,
    });
    this.#unobserve = stops.observeHalts({
      onHalt: () => {
        this.#hasSentEmergencyStop = false;
        this.#haltShutter();
        this.#changed();
      },
      unconfirmed: () => (this.#isUnconfirmed ? record().name : undefined),
    });
  }

  get status(): DriveStatus {
    const { direction, position } = this.#reported;
    return {
      position,
      motion: direction ?? (this.#target === undefined ? "stopped" : this.#lastDirection),
      target: this.#target,
      cause: this.#cause,
      warning: this.#missed === undefined ? undefined : `It did not report reaching ${this.#missed} %`,
    };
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

  holdAt(position: number | undefined): void {
    this.#heldAt = position;
    if (this.#unmetHold !== undefined) this.#repeat.ensure(REPORTS_WITHIN_MS);
  }

  close(): void {
    if (this.#target !== undefined) this.#haltShutter();
    for (const each of [this.#arrival, this.#repeat, this.#stop, this.#stopCheck]) each.cancel();
    this.#unobserve();
    this.endpoint.close();
  }

  get #isShutter(): boolean {
    return isShutter(this.#record().settings);
  }

  get #isStopped(): boolean {
    return this.#stops.stopRefusal() !== undefined;
  }

  /** A door gets no stop, because many openers would take it for a press of their button. */
  get #isUnconfirmed(): boolean {
    return this.#isShutter ? this.#reported.mayBeMoving : this.status.motion !== "stopped";
  }

  /** The position of a block, until the cover itself has reported it. */
  get #unmetHold(): number | undefined {
    if (this.#heldAt === undefined) return undefined;
    const isDoubtful = this.#reported.isCached && this.endpoint.dialect.queries.length > 0;
    return this.#reported.isAt(this.#heldAt) && !isDoubtful ? undefined : this.#heldAt;
  }

  #move(target: number, cause: Cause): void {
    const { motion } = this.status;
    this.#send(target);
    this.#stop.cancel();
    this.#missed = undefined;
    if (motion === "stopped" && this.#reported.isAt(target)) return;
    this.#target = target;
    this.#cause = cause;
    this.#lastDirection = this.#directionTo(target);
    this.#repeats = 0;
    this.#arrival.set(this.#reported.travelMs);
    this.#awaitProgress();
  }

  /** @throws MeshError INVALID_ARGUMENT if it cannot go to that position */
  #send(target: number): void {
    // The ends are ordered by words, which keep their meaning.
    const messages = this.endpoint.dialect.move(isEnd(target) ? target : this.#converted(target));
    if (messages.length === 0)
      throw invalidCommand("value", "must be open, close or stop without mqtt.positionTopic");
    this.#reported.expect(target);
    this.endpoint.send(messages);
  }

  /** Converts between our positions and the device's, in either direction. */
  #converted(position: number): number {
    return this.#record().settings.invertPosition === true ? OPEN - position : position;
  }

  #approaches(target: number): boolean {
    return this.#reported.direction === this.#directionTo(target);
  }

  #directionTo(target: number): Direction {
    return target === OPEN || target > (this.#reported.position ?? CLOSED) ? "opening" : "closing";
  }

  #awaitProgress(): void {
    this.#repeat.set(Math.min(MAX_REPEAT_DELAY_MS, REPORTS_WITHIN_MS * 2 ** this.#repeats));
  }

  /** A door is only asked where it is, since it must never move late. */
  #repeatOrder(): void {
    const hold = this.#unmetHold;
    const target = hold ?? this.#target;
    if (target === undefined) return;
    if (this.health.status === "ok") {
      const seemsLost = !this.#reported.hasReceivedOrder && this.#repeats < MAX_REPEATS;
      const isDue = hold === undefined ? seemsLost : !(this.#reported.saysItMoves && this.#approaches(hold));
      if (isDue && this.#isShutter) this.#send(target);
      this.endpoint.query();
      this.#repeats++;
    }
    this.#awaitProgress();
  }

  #halt(cause: Cause): void {
    if (this.status.motion !== "stopped") this.#cause = cause;
    this.#target = undefined;
    this.#missed = undefined;
    this.#endedAtMs = this.#clock.monotonic();
    this.#stop.begin();
  }

  /** Some motors take a stop at rest as the order to go to their favourite position. */
  #haltShutter(): void {
    if (this.#isShutter && (this.#reported.mayBeMoving || this.#target !== undefined)) this.#halt(BY_STOP);
  }

  /** A motor may report nothing on its way, and its remote or a peer that has crashed since may have started it. */
  #stopUnseenMovement(): void {
    const { dialect, outage } = this.endpoint;
    if (!this.#isShutter || dialect.ignoresStopAtRest !== true) return;
    const isDue = outage === undefined && this.#stops.stopRefusal({ ignoresPause: true }) !== undefined;
    if (isDue && !this.#hasSentEmergencyStop && !this.#stop.isPending) this.#stop.begin();
    this.#hasSentEmergencyStop = isDue;
  }

  #toggled(): number | "stop" {
    const { motion, position } = this.status;
    if (motion !== "stopped" && this.#isShutter) return "stop";
    if (motion === "stopped" && (position === CLOSED || position === OPEN)) return OPEN - position;
    return this.#lastDirection === "opening" ? CLOSED : OPEN;
  }

  #onReport({ percent, state }: Report, origin: Origin): void {
    const reported = this.#reported;
    const before = reported.position;
    if (!this.#stop.isPending) this.#stop.cancel();
    const isOurs = this.#isOurs;
    const sign = reported.take(
      { state, percent: percent === undefined ? undefined : this.#converted(percent) },
      origin,
    );
    const isElsewhere = before !== undefined && before !== reported.position;
    const isForeign = !isOurs && (sign === "moving" || isElsewhere);
    if (isForeign) this.#cause = BY_OTHERS;
    if (this.#missed !== undefined && (isForeign || reported.isAt(this.#missed))) this.#missed = undefined;
    this.#stop.onSign(sign);
    this.#checkArrival(sign);
    if (sign === "moving") this.#onMovement();
    this.#changed(isForeign);
  }

  /** Whether a movement now would be the result of our own orders. */
  get #isOurs(): boolean {
    const isWanted = (this.#target ?? this.#unmetHold) !== undefined || this.#stop.isPending;
    return isWanted || this.#clock.monotonic() - this.#endedAtMs < REPORTS_WITHIN_MS;
  }

  #checkArrival(sign: Sign | undefined): void {
    const reported = this.#reported;
    const isThere = this.#target === undefined || reported.isAt(this.#target);
    // A cover that says "stopped" before it has moved may not have its order yet.
    const hasHalted = sign === "halted" && (isThere || reported.hasMoved);
    if (hasHalted) reported.settle();
    if (hasHalted || (isThere && !reported.saysItMoves)) this.#endOrder();
  }

  #onMovement(): void {
    const { direction, saysItMoves, travelMs } = this.#reported;
    this.#lastDirection = direction ?? this.#lastDirection;
    this.#arrival.set(saysItMoves || this.#target !== undefined ? travelMs : REPORTS_WITHIN_MS);
    if (this.#heldAt === undefined || this.#approaches(this.#heldAt)) this.#awaitProgress();
    if (this.#isStopped && !this.#stop.isPending) this.#haltShutter();
  }

  #onOverdue(): void {
    this.#reported.timeOut();
    this.#endOrder();
    this.#changed();
  }

  #endOrder(): void {
    if (this.#target === undefined) return;
    this.#missed = this.#reported.isAt(this.#target) ? undefined : this.#target;
    this.#target = undefined;
    this.#endedAtMs = this.#clock.monotonic();
  }

  #changed(isForeign = false): void {
    this.#stopUnseenMovement();
    if (this.#isStopped) this.#stopCheck.ensure(CHECK_STOP_MS);
    this.onChange?.(isForeign);
  }
}
