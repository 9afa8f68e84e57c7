import type { FencingToken, GpioValue, OnExpire, ReservationId } from "@pi-controller/pins/contract";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import { FASTEST_CLOCK, type Life } from "./life.ts";

export interface GrantTerms {
  readonly id: ReservationId;
  readonly token: FencingToken;
  readonly user: string;
  readonly kind: "output" | "pwm";
  /** Null: until it is released. */
  readonly ttlMs: number | null;
  readonly watchdogMs: number | null;
  readonly onExpire: OnExpire;
  readonly preemptible: boolean;
  readonly keep: boolean;
  /** When its request was first sent, if that asked to preempt. */
  readonly preemptAskedMs?: number | undefined;
}

/** The interval between a request and its response, in ms on the world's monotonic clock. */
export interface Told {
  readonly sentMs: number;
  readonly answeredMs: number;
  /** The life of the owner's machine at the time of the request. */
  readonly life: Life;
}

/** Allowance for rounding and transit time; a lease counts from its start even if the response is late. */
const ROUNDING_MS = 50;
/** How long an owner may take after a start to check its leases. */
const START_MS = 15_000;

/** One grant as clients saw it: when it is certainly held, and when it is certainly over. In between, only the owner knows. */
export class Grant {
  readonly terms: GrantTerms;
  readonly owner: SimulatedMachine;
  /** The earliest time at which it can have begun. */
  readonly begunMs: number;
  /** When a client first learned of it. */
  readonly toldMs: number;
  /** When a request that may end it was sent. */
  endAskedMs = Number.POSITIVE_INFINITY;
  /** When a client learned that it had ended. */
  endToldMs = Number.POSITIVE_INFINITY;
  /** The last acknowledged value, for values that are kept; undefined if uncertain. */
  kept: GpioValue | undefined;
  readonly #world: World;
  #life: Life;
  #heldUntilMs: number;
  #overByMs: number;
  #writtenMs: number;

  /** @param isNew whether it cannot predate the request that reported it */
  constructor(world: World, owner: SimulatedMachine, terms: GrantTerms, told: Told, isNew: boolean) {
    this.#world = world;
    this.owner = owner;
    this.terms = terms;
    this.toldMs = told.answeredMs;
    this.begunMs = isNew ? told.sentMs : 0;
    this.#life = told.life;
    this.#writtenMs = this.begunMs;
    this.#heldUntilMs = this.#heldFrom({ ...told, sentMs: this.begunMs });
    this.#overByMs = this.#overFrom(told.answeredMs);
  }

  get name(): string {
    return `${this.terms.id.slice(-6)} ${this.terms.token}`;
  }

  /** A renewal was acknowledged. */
  renewed(told: Told): void {
    this.#overByMs = Math.max(this.#overByMs, this.#overFrom(told.answeredMs));
    if (!told.life.isStillOn(this.owner)) return;
    // If the disk rejects the write, a restart may end the lease early.
    if (this.owner.disk.isFull || this.owner.disk.isBroken) return;
    this.#heldUntilMs = Math.max(this.#heldUntilMs, this.#heldFrom(told));
    this.#life = told.life;
  }

  /** An unacknowledged renewal may still take effect until then. */
  mayBeRenewedUntil(latestMs: number): void {
    this.#overByMs = Math.max(this.#overByMs, this.#overFrom(latestMs));
  }

  written({ sentMs }: Told): void {
    this.#writtenMs = Math.max(this.#writtenMs, sentMs);
  }

  /** It is certainly held before this time, as far as is known now. */
  get heldUntilMs(): number {
    const { ttlMs, watchdogMs } = this.terms;
    if (this.owner.gone !== undefined) return 0;
    if (this.#mayBeForgotten || (ttlMs !== null && this.#life.isRebooted(this.owner))) return 0;
    const starvedMs =
      watchdogMs === null ? Number.POSITIVE_INFINITY : this.#writtenMs + watchdogMs / FASTEST_CLOCK;
    return Math.min(this.#heldUntilMs, this.endAskedMs, starvedMs);
  }

  /** It is over for certain from this moment on. */
  get overByMs(): number {
    if (this.#mayBeForgotten) return Number.POSITIVE_INFINITY;
    const { owner, terms } = this;
    if (terms.ttlMs === null || !this.#life.isRebooted(owner))
      return Math.min(this.#overByMs, this.endToldMs);
    // The wall clock may be arbitrarily wrong, so allow one term from each start.
    const beganMs = owner.peer?.beganMs ?? Number.POSITIVE_INFINITY;
    return Math.min(Math.max(this.#overByMs, this.#overFrom(beganMs + START_MS)), this.endToldMs);
  }

  /** The owner may have lost its stored record, and may recover it from other nodes at any time. */
  get #mayBeForgotten(): boolean {
    return (
      this.#life.isRebooted(this.owner) && (this.#life.wasAtRisk || this.#world.forgetful.has(this.owner))
    );
  }

  #heldFrom({ sentMs, life }: Told): number {
    const { ttlMs } = this.terms;
    if (!life.isStillOn(this.owner)) return 0;
    return ttlMs === null ? Number.POSITIVE_INFINITY : sentMs + ttlMs / FASTEST_CLOCK;
  }

  #overFrom(latestMs: number): number {
    const { ttlMs } = this.terms;
    return ttlMs === null ? Number.POSITIVE_INFINITY : latestMs + ttlMs * FASTEST_CLOCK + ROUNDING_MS;
  }
}
