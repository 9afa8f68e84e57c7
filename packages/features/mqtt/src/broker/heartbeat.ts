import { type Clock, SingleTimer } from "@pi-controller/runtime";

const INTERVAL_MS = 1_000;
/** The maximum age of a command. */
export const MAX_COMMAND_AGE_MS = 3_000;
/** A broker that was frozen may read our heartbeats before the commands that waited in another client's socket. */
const SETTLE_MS = 900;
const LOST_AFTER_MS = 15_000;

export interface HeartbeatComponents {
  readonly clock: Clock;
  readonly send: (payload: string) => void;
  /** Called after each echo that finds the link fresh. */
  readonly onFresh: () => void;
  /** Called once, when no echo has come for a long time. */
  readonly onLost: () => void;
}

/**
 * Bounds the age of commands, which carry no timestamp. It sends heartbeats to itself through the broker, and they come back
 * in order with the commands. So whatever arrives now passed the broker after the last echoed heartbeat was sent.
 */
export class Heartbeat {
  readonly #components: HeartbeatComponents;
  readonly #timer: SingleTimer;
  /** The times at which unanswered heartbeats were sent, which are also their payloads. */
  #pending: number[] = [];
  #lastEchoedMs = Number.NEGATIVE_INFINITY;
  #settledAtMs = 0;

  constructor(components: HeartbeatComponents) {
    this.#components = components;
    this.#timer = new SingleTimer(components.clock, () => this.#beat());
  }

  start(): void {
    this.#beat();
  }

  stop(): void {
    this.#timer.cancel();
  }

  /** Whether a message that arrives now cannot have waited longer than `MAX_COMMAND_AGE_MS`. */
  isFresh(): boolean {
    const nowMs = this.#components.clock.monotonic();
    return nowMs - this.#lastEchoedMs <= MAX_COMMAND_AGE_MS && nowMs >= this.#settledAtMs;
  }

  /** Ignores anything but a heartbeat that is still unanswered. */
  onEcho(payload: string): void {
    const sentMs = this.#pending.find((each) => String(each) === payload);
    if (sentMs === undefined) return;
    const nowMs = this.#components.clock.monotonic();
    if (nowMs - this.#lastEchoedMs > MAX_COMMAND_AGE_MS) this.#settledAtMs = nowMs + SETTLE_MS;
    this.#lastEchoedMs = sentMs;
    this.#pending = this.#pending.filter((each) => each > sentMs);
    if (this.isFresh()) this.#components.onFresh();
  }

  #beat(): void {
    const { clock, onLost, send } = this.#components;
    if (this.#pending.length >= LOST_AFTER_MS / INTERVAL_MS) return onLost();
    const nowMs = clock.monotonic();
    this.#pending.push(nowMs);
    this.#timer.set(INTERVAL_MS);
    send(String(nowMs));
  }
}
