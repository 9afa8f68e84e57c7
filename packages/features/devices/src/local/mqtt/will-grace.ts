import { type Clock, SingleTimer } from "@pi-controller/runtime";

/** Time for a bridge to restart, or for a device to find a broker that has restarted. */
const RETURNS_WITHIN_MS = 30_000;
/** Mosquitto sends the last wills of all its clients as it stops, and then closes our connection. */
const BROKER_STOPS_WITHIN_MS = 1_000;

/** Delays an input's failure after a last will, while that may only mean that the broker or bridge is restarting. */
export class WillGrace {
  isActive = false;
  readonly #timer: SingleTimer;
  /** Whether the device was there before the present outage, and that has been short. */
  #wasInContact = false;

  constructor(clock: Clock, onEnd: () => void) {
    this.#timer = new SingleTimer(clock, () => {
      this.isActive = false;
      onEnd();
    });
  }

  onSignOfLife(): void {
    this.#wasInContact = true;
  }

  onWill({ isOfBridge, isOld }: { readonly isOfBridge: boolean; readonly isOld: boolean }): void {
    if (isOld && !this.#wasInContact) return;
    this.isActive = true;
    this.#timer.set(isOld || isOfBridge ? RETURNS_WITHIN_MS : BROKER_STOPS_WITHIN_MS);
  }

  onBrokerLost(): void {
    this.#timer.cancel();
  }

  onBrokerBack(): void {
    if (this.isActive) this.#timer.ensure(RETURNS_WITHIN_MS);
  }

  cancel(): void {
    this.isActive = false;
    this.#wasInContact = false;
    this.#timer.cancel();
  }
}
