import { SingleTimer } from "@pi-controller/runtime";
import type { Part, Surroundings } from "./part.ts";
import type { Properties, Receiver, ZigbeeBridge } from "./zigbee-bridge.ts";

export const TRAVEL_SECONDS = 25;
const PERCENT_PER_SECOND = 100 / TRAVEL_SECONDS;

/** A motor behind the bridge. Like most converters, its own publishes a target as the position at once. */
export class ZigbeeShutter implements Part, Receiver {
  readonly name = "shutter";
  /** Otherwise it is silent until it stands. */
  readonly reportsOnItsWay: boolean;
  isListening = false;
  /** From 0 (closed) to 100. */
  position = 100;
  readonly #bridge: ZigbeeBridge;
  readonly #step: SingleTimer;
  #target = 100;

  constructor({ clock, random }: Surroundings, bridge: ZigbeeBridge) {
    this.reportsOnItsWay = random.next() < 0.6;
    this.#bridge = bridge;
    this.#step = new SingleTimer(clock, () => this.#advance());
    bridge.receivers.set(this.name, this);
  }

  get isMoving(): boolean {
    return this.position !== this.#target;
  }

  get isReachable(): boolean {
    return this.isListening && this.#bridge.isReachable;
  }

  start(): void {
    this.isListening = true;
    this.#bridge.announce(this.name);
  }

  end(): void {
    this.isListening = false;
    this.#target = this.position;
    this.#step.cancel();
  }

  read(): Properties {
    return { position: this.position, state: this.position === 0 ? "CLOSE" : "OPEN" };
  }

  obey({ position, state }: Properties): Properties | undefined {
    if (state === "STOP") this.moveTo(this.position);
    else this.moveTo(Number(position ?? (state === "OPEN" ? 100 : 0)));
    return position === undefined ? undefined : { position };
  }

  /** Its wall switch does this too. */
  moveTo(target: number): void {
    if (!this.isListening) return;
    this.#target = target;
    if (this.isMoving) this.#step.ensure(1_000);
  }

  #advance(): void {
    const distance = this.#target - this.position;
    this.position += Math.sign(distance) * Math.min(Math.abs(distance), PERCENT_PER_SECOND);
    if (this.isMoving) this.#step.set(1_000);
    if (this.reportsOnItsWay || !this.isMoving) this.#bridge.report(this.name, this.read());
  }
}
