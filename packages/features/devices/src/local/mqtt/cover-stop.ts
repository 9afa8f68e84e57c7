import { type Clock, SingleTimer } from "@pi-controller/runtime";
import type { Endpoint } from "./endpoint.ts";
import type { ReportedCover, Sign } from "./reported-cover.ts";

/** A running motor changes its position within this time. An emergency stop waits only a little longer for its answer. */
const STILL_FOR_MS = 1_000;
const MAX_CHECK_DELAY_MS = 5_000;
/** After that, a movement is somebody's new wish, and no sign of a lost stop. */
const INSIST_FOR_MS = 15_000;

interface Components {
  readonly clock: Clock;
  readonly endpoint: Endpoint;
  readonly reported: ReportedCover;
  readonly isEmergency: () => boolean;
}

/** Tells a cover to stop until it is known to be at rest. Times are by the monotonic clock. */
export class CoverStop {
  readonly #components: Components;
  readonly #check: SingleTimer;
  #isWanted = false;
  /** Infinite while the cover cannot be reached. */
  #expiresAtMs = Infinity;
  #sentAtMs = -Infinity;
  #stillSinceMs = Infinity;
  #checks = 0;

  constructor(components: Components) {
    this.#components = components;
    this.#check = new SingleTimer(components.clock, () => this.#onCheck());
  }

  get isPending(): boolean {
    const { clock, isEmergency, reported } = this.#components;
    return this.#isWanted && reported.mayBeMoving && (isEmergency() || clock.monotonic() < this.#expiresAtMs);
  }

  begin(): void {
    const { clock, endpoint, reported } = this.#components;
    this.#isWanted = reported.mayBeMoving;
    this.#expiresAtMs = endpoint.outage === undefined ? clock.monotonic() + INSIST_FOR_MS : Infinity;
    reported.expectStop();
    this.#send();
    if (!this.#isWanted) return;
    endpoint.query();
    this.#watch();
  }

  cancel(): void {
    this.#isWanted = false;
    this.#check.cancel();
  }

  /** Sends the stop again after an outage. */
  onStatus(): void {
    if (!this.isPending) return;
    if (this.#components.endpoint.outage !== undefined) this.#expiresAtMs = Infinity;
    else if (this.#expiresAtMs === Infinity) this.begin();
  }

  onSign(sign: Sign | undefined): void {
    const { clock, reported } = this.#components;
    if (!this.isPending) return;
    if (sign === "moving") {
      if (clock.monotonic() - this.#sentAtMs >= STILL_FOR_MS) this.#send();
      this.#watch();
    }
    // Some motors answer with their old position until they stop.
    const isStill = sign === "unchanged" && reported.hasMoved && !reported.saysItMoves;
    if (isStill && clock.monotonic() - this.#stillSinceMs >= STILL_FOR_MS) reported.settle();
  }

  #watch(): void {
    this.#stillSinceMs = this.#components.clock.monotonic();
    this.#checks = 0;
    this.#check.set(STILL_FOR_MS);
  }

  #onCheck(): void {
    const { endpoint, reported } = this.#components;
    if (!this.isPending) return this.cancel();
    const isHarmless = endpoint.dialect.ignoresStopAtRest === true || reported.saysItMoves;
    if (this.#checks > 0 && isHarmless) this.#send();
    endpoint.query();
    this.#check.set(Math.min(MAX_CHECK_DELAY_MS, STILL_FOR_MS * 2 ** this.#checks++));
  }

  #send(): void {
    const { clock, endpoint } = this.#components;
    this.#sentAtMs = clock.monotonic();
    endpoint.send(endpoint.dialect.move("stop"));
  }
}
