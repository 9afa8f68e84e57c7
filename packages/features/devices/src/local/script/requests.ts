import { SingleTimer, unlessLate } from "@pi-controller/runtime";
import type { CommandResult, DevicesContext, SetRequest } from "../../ports.ts";

interface Components extends Pick<DevicesContext, "clock" | "logger" | "now"> {
  /** @param isFailure the command has failed, or has stopped running */
  readonly onChange: (isFailure: boolean) => void;
  /** The service has ended an "on", because its lease was not renewed. */
  readonly onLapse: () => void;
  /** How long the service may keep an "on" that is not lasting, from now. */
  readonly leaseMs: () => number;
}

/** Renewals within one lease, so that a late one does not end it. */
const RENEWALS = 5;
/** How long a person's "on" waits for the service. With the wait for its outcome, that fits into a request of the API. */
const START_WITHIN_MS = 3_000;
const LAPSED = "It was switched off, because its node stopped responding";

/** The wanted value of an output's command, and what has become of it. The service repeats a request until it succeeds. */
export class Requests {
  /** The value that the command has last set. Undefined after a failure. */
  confirmed: number | undefined;
  /** When the command last switched on or off, by the monotonic clock. */
  switchedMs = -Infinity;
  /** The latest failure, until a request succeeds. */
  problem: string | undefined;
  /** Whether it has been told to go on, and has not confirmed an "off" since. */
  mayBeOn = false;
  readonly #components: Components;
  readonly #waiters = new Set<() => void>();
  /** Keeps the ids apart from those of an earlier peer, whose outcomes may still arrive. */
  readonly #prefix: string;
  readonly #renewal: SingleTimer;
  #count = 0;
  #wanted: SetRequest | undefined;
  #outcome: "pending" | "done" | "failed" = "pending";
  /** Undefined while the service is not running. */
  #send: ((request: SetRequest) => Promise<void>) | undefined;

  constructor(components: Components) {
    this.#components = components;
    this.#prefix = components.now().toString(36);
    this.#renewal = new SingleTimer(components.clock, () => this.renew());
  }

  get wanted(): SetRequest | undefined {
    return this.#wanted;
  }

  /** The outcome of the latest request. */
  get outcome(): "pending" | "done" | "failed" {
    return this.#outcome;
  }

  /** Why no request can be sent; undefined if the service runs, or still has time to start. */
  get outage(): string | undefined {
    return this.#send === undefined ? this.problem : undefined;
  }

  want(request: Omit<SetRequest, "id">): void {
    this.#wanted = { ...request, id: `${this.#prefix}-${++this.#count}-${request.value}` };
    this.#outcome = this.outage === undefined ? "pending" : "failed";
    this.#transmit();
    this.#wake();
  }

  /** Moves the deadline of the wanted value, if it has one. */
  renew(): void {
    if (this.#isLeased) this.#transmit();
  }

  /** Lets the lease run out, unless the next peer takes over. */
  close(): void {
    this.renew();
    this.#renewal.cancel();
  }

  /** Resolves once the latest request has an outcome or was replaced, or the time is up. */
  async settled(withinMs: number): Promise<void> {
    const wanted = this.#wanted;
    await this.#until(() => this.#outcome !== "pending" || this.#wanted !== wanted, withinMs);
  }

  started(): Promise<void> {
    return this.#until(() => !this.isStarting, START_WITHIN_MS);
  }

  get isStarting(): boolean {
    return !this.isRunning && this.problem === undefined;
  }

  async #until(holds: () => boolean, withinMs: number): Promise<void> {
    if (holds()) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const check = (): void => {
      if (holds()) resolve();
    };
    this.#waiters.add(check);
    await unlessLate(this.#components.clock, withinMs, promise, async () => undefined);
    this.#waiters.delete(check);
  }

  get isRunning(): boolean {
    return this.#send !== undefined;
  }

  take(result: CommandResult): void {
    if ("send" in result) {
      this.#send = result.send;
      // No request is going to succeed, and so end the failure.
      if (this.#wanted === undefined) this.problem = undefined;
      this.#outcome = "pending";
      this.#transmit();
    } else if (this.#wanted !== undefined && result.request === `${this.#wanted.id}-0`) {
      this.#onFailure("problem" in result ? result.problem : LAPSED, this.#wanted.id);
      this.switchedMs = this.#components.clock.monotonic();
      this.#wake();
      return this.#components.onLapse();
    } else if ("problem" in result) this.#onFailure(result.problem, result.request);
    else if (result.request?.startsWith(`${this.#prefix}-`) === true) this.#onDone(result.request);
    this.#wake();
    this.#components.onChange("problem" in result && this.#outcome === "failed");
  }

  #onFailure(problem: string, request: string | undefined): void {
    if (request === undefined) this.#send = undefined;
    if (request === undefined || request === this.#wanted?.id) this.#outcome = "failed";
    this.problem = problem;
    this.confirmed = undefined;
  }

  /** During a fade, the confirmed request is seldom the latest. So its id ends with its value. */
  #onDone(request: string): void {
    const value = Number(request.split("-").at(-1));
    const wasOn = this.confirmed === undefined ? this.mayBeOn : this.confirmed > 0;
    if (value > 0 !== wasOn) this.switchedMs = this.#components.clock.monotonic();
    this.confirmed = value;
    this.problem = undefined;
    if (request !== this.#wanted?.id) return;
    this.#outcome = "done";
    this.mayBeOn = value > 0;
  }

  get #isLeased(): boolean {
    return this.#wanted !== undefined && this.#wanted.value > 0 && this.#wanted.isLasting !== true;
  }

  #transmit(): void {
    this.#renewal.cancel();
    if (this.#wanted === undefined || this.#send === undefined) return;
    this.mayBeOn ||= this.#wanted.value > 0;
    const leaseMs = this.#isLeased ? this.#components.leaseMs() : undefined;
    if (leaseMs !== undefined) this.#renewal.set(Math.ceil(leaseMs / RENEWALS));
    this.#send({ ...this.#wanted, leaseMs }).catch((error: unknown) =>
      this.#components.logger.warn({ error }, "Could not pass a value to a device's command"),
    );
  }

  #wake(): void {
    for (const check of this.#waiters) check();
  }
}
