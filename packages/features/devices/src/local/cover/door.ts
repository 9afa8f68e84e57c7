import { type Clock, SingleTimer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { DeviceSettings } from "../../contract/index.ts";
import type { DoorStore, Movement } from "./door-store.ts";
import {
  type Cause,
  CLOSED,
  type Direction,
  type Drive,
  type DriveStatus,
  OPEN,
  type Order,
  type Parts,
  RELAY_ACTOR,
  travelMsOf,
} from "./drive.ts";

interface Components {
  readonly clock: Clock;
  readonly name: () => string;
  readonly now: () => number;
  readonly store: Pick<DoorStore, "read" | "write">;
  /** Aborted when the peer begins to stop. */
  readonly shutdown: AbortSignal;
  readonly onChange: () => void;
}

/** Openers are slower in the cold, and some flash a warning before they close. */
const CLOSING_ALLOWANCE = 1.5;
const BY_OTHERS: Cause = { by: undefined, source: "default", text: "moved by its own controls, or by hand" };
const WARNINGS: Readonly<Record<Direction, string>> = {
  opening: "It did not open: its contact still reports it as closed",
  closing: "It did not close: something may be in its way",
};

/**
 * An opener with one button, and a contact at the closed end. A pulse starts, stops or reverses it, so it gets one only while it
 * is at rest and not where it is wanted. Nothing but a command sends one.
 */
export class Door implements Drive {
  readonly #components: Components;
  readonly #travel: SingleTimer;
  #settings: DeviceSettings = { kind: "cover" };
  #parts: Parts | undefined;
  /** Undefined while the contact cannot be read. */
  #isClosed: boolean | undefined;
  #direction: Direction | undefined;
  /** The end of the current movement, in ms since 1970. */
  #dueAtMs = 0;
  /** The movement that did not arrive. */
  #stuck: Direction | undefined;
  /** The movement from before the restart, until the contact has been read. */
  #inherited: Movement | undefined;
  #cause: Cause | undefined;

  constructor(components: Components) {
    this.#components = components;
    this.#inherited = components.store.read();
    this.#travel = new SingleTimer(components.clock, () => this.#onTravelEnd());
  }

  get status(): DriveStatus {
    const direction = this.#direction;
    return {
      position: this.#isClosed === undefined ? undefined : this.#isClosed ? CLOSED : OPEN,
      motion: direction ?? "stopped",
      target: direction && (direction === "opening" ? OPEN : CLOSED),
      warning: this.#stuck && WARNINGS[this.#stuck],
      cause: this.#cause,
    };
  }

  attach(settings: DeviceSettings, parts: Parts): void {
    this.#settings = settings;
    this.#parts = parts;
    // A changed polarity must not be mistaken for a movement.
    this.#isClosed = undefined;
  }

  async obey(order: Order, cause: Cause): Promise<void> {
    const { name } = this.#components;
    const { motion, position, target = position } = this.status;
    if (order === target) return;
    if (motion !== "stopped")
      throw new MeshError(
        "FAILED_PRECONDITION",
        `${name()} is still ${motion}. Try again when it has stopped`,
      );
    this.#cause = cause;
    this.#setMotion(position === CLOSED ? "opening" : "closing");
    try {
      await this.#parts?.[0].operate({ value: "on" }, RELAY_ACTOR);
    } catch (error) {
      this.#setMotion(undefined);
      throw error;
    } finally {
      this.#publish();
    }
  }

  update(): void {
    const value = this.#parts?.[1].state.values["closed"];
    const wasClosed = this.#isClosed;
    this.#isClosed = value === undefined ? undefined : value === 1;
    if (this.#isClosed !== undefined && wasClosed !== undefined && this.#isClosed !== wasClosed) {
      if (this.#direction !== (this.#isClosed ? "closing" : "opening")) this.#cause = BY_OTHERS;
      this.#setMotion(this.#isClosed ? undefined : "opening");
    }
    if (this.#isClosed !== undefined && this.#inherited !== undefined) this.#resume(this.#inherited);
    if (this.#isClosed === true && this.#stuck === "closing") this.#stuck = undefined;
    this.#publish();
  }

  forgetPosition(): void {
    this.#inherited = undefined;
    this.#stuck = undefined;
    this.#save();
  }

  /** The door moves on regardless, so its motion outlasts an edit. */
  async detach(): Promise<void> {
    // The output guard ends a pulse on time while the peer restarts.
    if (this.#components.shutdown.aborted) return;
    const relay = this.#parts?.[0];
    if (relay?.state.status === "ok")
      await relay.operate({ value: "off" }, RELAY_ACTOR).catch(() => undefined);
  }

  close(): void {
    this.#travel.cancel();
  }

  #resume({ direction, dueAtMs, isClosed }: Movement): void {
    this.#inherited = undefined;
    if (this.#isClosed === true && !isClosed) return;
    const leftMs = (dueAtMs ?? -Infinity) - this.#components.now();
    if (leftMs > 0) this.#setMotion(direction, leftMs);
    else this.#checkArrival(direction);
  }

  /** @param leftMs capped at the travel time, because the clock may be behind after a boot */
  #setMotion(direction: Direction | undefined, leftMs = Infinity): void {
    this.#direction = direction;
    this.#stuck = undefined;
    this.#travel.cancel();
    if (direction === undefined) return;
    const allowance = direction === "closing" ? CLOSING_ALLOWANCE : 1;
    const delayMs = Math.min(leftMs, travelMsOf(this.#settings, direction) * allowance);
    this.#dueAtMs = this.#components.now() + delayMs;
    this.#travel.set(delayMs);
  }

  #onTravelEnd(): void {
    this.#checkArrival(this.#direction);
    this.#direction = undefined;
    this.#publish();
  }

  #checkArrival(direction: Direction | undefined): void {
    if (direction === undefined || this.#isClosed !== (direction === "opening")) return;
    this.#stuck = direction;
    // Whoever gave the command did not choose this position.
    this.#cause = {
      by: undefined,
      source: "default",
      text: direction === "opening" ? "it did not open" : "it did not close",
    };
  }

  #publish(): void {
    this.#save();
    this.#components.onChange();
  }

  #save(): void {
    const isClosed = this.#isClosed;
    if (isClosed === undefined) return;
    const direction = this.#direction ?? this.#stuck;
    const deadline = this.#direction && { dueAtMs: this.#dueAtMs };
    this.#components.store.write(direction && { direction, isClosed, ...deadline });
  }
}
