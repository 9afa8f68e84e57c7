import type { Clock } from "@pi-controller/runtime";
import type { DeviceSettings } from "../../contract/index.ts";
import type { Dialect, Origin, Report } from "../../mqtt/dialects/dialect.ts";
import { isWord } from "../../mqtt/words.ts";
import { CLOSED, type Direction, isEnd, OPEN } from "../cover/drive.ts";
import { wordOf } from "./endpoint.ts";

/** Many motors report nothing until they have arrived. */
const DEFAULT_TRAVEL_SECONDS = 120;
/** The others report at least this often on their way. */
export const REPORTS_WITHIN_MS = 5_000;
/** Zigbee2MQTT can publish an echo more than once. */
const ECHOES_WITHIN_MS = 3_000;
const TOLERANCE_PERCENT = 2;

/**
 * The motor's state according to a report.
 * - `moving`: it says so, or its position has changed.
 * - `halted`: it says that it has stopped.
 * - `unchanged`: it has measured the same position again.
 */
export type Sign = "moving" | "halted" | "unchanged";

/** A cover's reported state, and whether it may be moving. It does no I/O. Times are by the monotonic clock. */
export class ReportedCover {
  position: number | undefined;
  /** Whether the position has come from a cache. */
  isCached = false;
  /** Whether it has been seen moving since the last order. */
  hasMoved = false;
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #settings: () => DeviceSettings;
  readonly #hasBridge: boolean;
  #hasPositions = false;
  #lastWord = "";
  #motion: { readonly direction: Direction; readonly isStated: boolean } | undefined;
  #order: { readonly target: number; readonly atMs: number } | undefined;
  /** The target, while the bridge presents it as the position. */
  #echo: number | undefined;
  #movedAtMs = -Infinity;
  #mayMoveUntilMs = -Infinity;

  constructor(clock: Pick<Clock, "monotonic">, dialect: Dialect, settings: () => DeviceSettings) {
    this.#clock = clock;
    this.#settings = settings;
    this.#hasBridge = dialect.bridge !== undefined;
  }

  /** Undefined unless it is seen to move. */
  get direction(): Direction | undefined {
    return this.#motion?.direction;
  }

  get saysItMoves(): boolean {
    return this.#motion?.isStated === true;
  }

  /** True for the travel time after each order and each sign of movement, unless it is known to have come to rest. */
  get mayBeMoving(): boolean {
    return this.#clock.monotonic() < this.#mayMoveUntilMs;
  }

  get hasReceivedOrder(): boolean {
    return this.hasMoved || this.#echo !== undefined;
  }

  /** The longest time from an order to the report of its arrival. */
  get travelMs(): number {
    return (this.#settings().travelSeconds ?? DEFAULT_TRAVEL_SECONDS) * 1_000 + REPORTS_WITHIN_MS;
  }

  isAt(target: number): boolean {
    return this.position !== undefined && Math.abs(this.position - target) <= TOLERANCE_PERCENT;
  }

  /** Call it for each order to move. */
  expect(target: number): void {
    if (this.isAt(target) && !this.isCached && !this.mayBeMoving) return;
    this.#order = { target, atMs: this.#clock.monotonic() };
    this.#mayMoveUntilMs = this.#order.atMs + this.travelMs;
    this.#motion = undefined;
    this.#echo = undefined;
    this.hasMoved = false;
  }

  /** Call it for each order to stop. */
  expectStop(): void {
    this.#echo = undefined;
    if (!this.saysItMoves) this.#motion = undefined;
  }

  /** Its reports are overdue. For a motor that never reports, the echo is all that there is. */
  timeOut(): void {
    this.position = this.#echo ?? this.position;
    this.#echo = undefined;
    this.#motion = undefined;
  }

  /** It is known to be at rest. */
  settle(): void {
    this.#mayMoveUntilMs = -Infinity;
    this.#movedAtMs = -Infinity;
    this.#motion = undefined;
    this.#order = undefined;
  }

  /** @returns undefined if the report says nothing about the present */
  take(report: Report, origin: Origin): Sign | undefined {
    const word = wordOf(report)?.toLowerCase() ?? "";
    const before = this.position;
    const hasPosition = this.#takePosition(report.percent, word, origin);
    const isRepeat = word === this.#lastWord && before === this.position;
    this.#lastWord = word;
    if (origin === "replay") return undefined;
    if (word === "opening" || word === "closing") {
      // A bridge that has missed the end of a movement goes on reporting its direction.
      if (this.#hasBridge && isRepeat) return undefined;
      this.#motion = { direction: word, isStated: true };
      this.#noteMovement();
      return "moving";
    }
    if (this.#meansHalted(word)) return "halted";
    if (!hasPosition || before === undefined) return undefined;
    if (before === this.position) return "unchanged";
    this.#inferMotion(before, origin);
    return "moving";
  }

  /** @returns whether the report has a position of the device's own */
  #takePosition(percent: number | undefined, word: string, origin: Origin): boolean {
    this.#hasPositions ||= percent !== undefined;
    // With positions, "open" only means that it is not closed.
    const position = this.#hasPositions ? percent : this.#endOf(word);
    if (position === undefined) return false;
    this.#echo = this.#isEcho(position, origin) ? position : undefined;
    if (this.#echo !== undefined) return false;
    this.position = position;
    this.isCached = origin === "replay";
    return true;
  }

  /** Not every converter sends an echo, so a target that follows a movement is an arrival. The ends are ordered by words. */
  #isEcho(position: number, origin: Origin): boolean {
    if (!this.#hasBridge || position !== this.#order?.target || isEnd(position) || this.hasMoved)
      return false;
    return origin !== "measurement" || this.#clock.monotonic() - this.#order.atMs < ECHOES_WITHIN_MS;
  }

  /** A bridge repeats the last word in every message, so there only a change of word counts. */
  #meansHalted(word: string): boolean {
    if (word.startsWith("stop")) return this.saysItMoves || !this.#hasBridge;
    return this.saysItMoves && this.#endOf(word) !== undefined;
  }

  /** A single jump proves neither motion nor rest: it may be an arrival, or an optimistic answer to somebody's command. */
  #inferMotion(before: number, origin: Origin): void {
    const { position = before } = this;
    const wasUnderWay = this.#clock.monotonic() - this.#movedAtMs < REPORTS_WITHIN_MS;
    const hasArrived = isEnd(position) || position === this.#order?.target;
    this.#noteMovement();
    if (this.saysItMoves) return;
    const direction = position > before ? "opening" : "closing";
    this.#motion = wasUnderWay && !hasArrived ? { direction, isStated: false } : undefined;
    if (wasUnderWay && hasArrived && origin === "measurement") this.settle();
  }

  #noteMovement(): void {
    this.hasMoved = true;
    this.#movedAtMs = this.#clock.monotonic();
    this.#mayMoveUntilMs = this.#movedAtMs + this.travelMs;
  }

  #endOf(word: string): number | undefined {
    const { stateOff = "close", stateOn = "open" } = this.#settings().mqtt ?? {};
    if (isWord(word, stateOn)) return OPEN;
    return isWord(word, stateOff) || word === "closed" ? CLOSED : undefined;
  }
}
