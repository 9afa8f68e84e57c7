import type { Writable } from "node:stream";
import { encodeReport } from "@pi-controller/hardware/pigpio-wire";
import type { Level } from "@pi-controller/hardware/schemas";
import { type Clock, SingleTimer } from "@pi-controller/runtime";
import { Handles } from "./handles.ts";
import { LAST_USER_GPIO } from "./options.ts";
import type { Ticks } from "./ticks.ts";

interface Components {
  readonly clock: Clock;
  readonly ticks: Pick<Ticks, "now">;
  readonly warn: (message: string) => void;
}

interface Subscriber {
  readonly socket: Writable;
  /** The pins that it watches, as bits. */
  mask: number;
  /** The pins whose watch is still being set up, as bits. */
  starting: number;
  /** The levels that it knows. Clients find edges by comparing a report with the one before. */
  levels: number;
  sequence: number;
  isBehind: boolean;
}

/** Source: pigpio.h, "PI_NTFY_FLAGS_". A watchdog's report has the GPIO in the low five bits. */
const FLAGS = { level: 0, watchdog: 1 << 5, keepAlive: 1 << 6 };
const KEEP_ALIVE_MS = 60_000;
/** About 5,000 reports, on top of what the kernel buffers. */
const MAX_UNSENT_BYTES = 64 * 1024;

/** Tracks the levels of the pins, and reports their changes on notification connections. */
export class Notifier {
  readonly #components: Components;
  readonly #subscribers = new Handles<Subscriber>();
  readonly #watchdogs = new Map<number, { readonly timer: SingleTimer; readonly timeoutMs: number }>();
  readonly #keepAlive: SingleTimer;
  #levels = 0;

  constructor(components: Components) {
    this.#components = components;
    this.#keepAlive = new SingleTimer(components.clock, () => this.#sendKeepAlives());
  }

  /** The last known levels, as bits. */
  get levels(): number {
    return this.#levels;
  }

  /** The pins that any subscriber watches, as bits. */
  get watched(): number {
    return this.#subscribers.all().reduce((all, { mask }) => all | mask, 0);
  }

  /** @returns the handle @throws CommandError NO_HANDLE */
  open(socket: Writable): number {
    this.#keepAlive.ensure(KEEP_ALIVE_MS);
    const levels = this.#levels;
    return this.#subscribers.add({ socket, mask: 0, starting: 0, levels, sequence: 0, isBehind: false });
  }

  /** @throws CommandError BAD_HANDLE, as do the other methods that take a handle */
  check(handle: number): void {
    this.#subscribers.get(handle);
  }

  /**
   * @param mask the pins to report from now on, as bits
   * @param setUp starts watching them on the node. The initial levels that it finds are not reported
   */
  async begin(handle: number, mask: number, setUp: () => Promise<void>): Promise<void> {
    const subscriber = this.#subscribers.get(handle);
    subscriber.starting = mask & ~subscriber.mask;
    subscriber.mask = mask;
    try {
      await setUp();
      this.#warnOfUnknown((subscriber.levels ^ this.#levels) & subscriber.starting);
    } finally {
      subscriber.starting = 0;
    }
  }

  pause(handle: number): void {
    this.#subscribers.get(handle).mask = 0;
  }

  close(handle: number): void {
    const subscriber = this.#subscribers.get(handle);
    this.#subscribers.remove((each) => each === subscriber);
  }

  closeAllOf(socket: Writable): void {
    this.#subscribers.remove((each) => each.socket === socket);
  }

  /** Reports an edge to those who watch the pin. */
  edge(gpio: number, level: Level, tick: number): void {
    if (!this.#setLevel(gpio, level)) return;
    for (const subscriber of this.#subscribers.all())
      this.#report(subscriber, subscriber.mask & (1 << gpio), tick);
  }

  /** Notes a level that was read or written. A change is reported to those who were already watching the pin. */
  observed(gpio: number, level: Level): void {
    if (!this.#setLevel(gpio, level)) return;
    for (const subscriber of this.#subscribers.all())
      this.#report(subscriber, subscriber.mask & ~subscriber.starting & (1 << gpio));
  }

  /**
   * Tells the levels of these pins to those who have them wrong. Clients run no callback for a pin that they do not watch.
   *
   * @returns whether anybody was told
   */
  announce(pins: number): boolean {
    let wasTold = false;
    for (const subscriber of this.#subscribers.all()) {
      const wrong = (subscriber.levels ^ this.#levels) & pins & ~subscriber.mask;
      this.#report(subscriber, wrong);
      wasTold ||= wrong !== 0;
    }
    return wasTold;
  }

  /** Reports whenever the pin has not changed for `timeoutMs`; 0 ends that. */
  setWatchdog(gpio: number, timeoutMs: number): void {
    this.#watchdogs.get(gpio)?.timer.cancel();
    this.#watchdogs.delete(gpio);
    if (timeoutMs === 0) return;
    const timer = new SingleTimer(this.#components.clock, () => {
      timer.set(timeoutMs);
      for (const subscriber of this.#subscribers.all()) {
        if ((subscriber.mask & (1 << gpio)) !== 0) this.#send(subscriber, FLAGS.watchdog | gpio);
      }
    });
    timer.set(timeoutMs);
    this.#watchdogs.set(gpio, { timer, timeoutMs });
  }

  stop(): void {
    this.#keepAlive.cancel();
    for (const { timer } of this.#watchdogs.values()) timer.cancel();
  }

  /** @returns whether the level has changed */
  #setLevel(gpio: number, level: Level): boolean {
    const levels = level === "high" ? this.#levels | (1 << gpio) : this.#levels & ~(1 << gpio);
    if (levels === this.#levels) return false;
    const watchdog = this.#watchdogs.get(gpio);
    watchdog?.timer.set(watchdog.timeoutMs);
    this.#levels = levels;
    return true;
  }

  /** @param pins those to report, as bits; 0 if the subscriber must not be notified */
  #report(subscriber: Subscriber, pins: number, tick?: number): void {
    if (pins === 0) return;
    // Other watched pins stay as the client knows them, or it would see edges there too.
    const unchanged = subscriber.mask & ~pins;
    subscriber.levels = (subscriber.levels & unchanged) | (this.#levels & ~unchanged);
    this.#send(subscriber, FLAGS.level, tick);
  }

  #warnOfUnknown(pins: number): void {
    for (let gpio = 0; gpio <= LAST_USER_GPIO; gpio++) {
      if ((pins & (1 << gpio)) === 0) continue;
      this.#components.warn(
        `A program may miss the first edge of GPIO${gpio}: it was not told the level in time`,
      );
    }
  }

  #sendKeepAlives(): void {
    for (const subscriber of this.#subscribers.all()) {
      this.#send(subscriber, FLAGS.keepAlive);
      this.#keepAlive.ensure(KEEP_ALIVE_MS);
    }
  }

  /** A slow reader loses reports, which its sequence numbers show, and gets the current levels once it has caught up. */
  #send(subscriber: Subscriber, flags: number, tick = this.#components.ticks.now()): void {
    const { socket, sequence } = subscriber;
    subscriber.sequence = (sequence + 1) & 0xffff;
    if (subscriber.isBehind) return;
    socket.write(encodeReport({ sequence, flags, tick: tick >>> 0, levels: subscriber.levels }));
    if (socket.writableLength <= MAX_UNSENT_BYTES) return;
    subscriber.isBehind = true;
    this.#components.warn("Dropping notifications for a program that reads them too slowly");
    socket.once("drain", () => {
      subscriber.isBehind = false;
      this.#send(subscriber, FLAGS.level);
    });
  }
}
