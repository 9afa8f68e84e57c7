import { type DeviceSettings, isShutter } from "../../contract/index.ts";
import type { Lockout } from "../protection/lockout.ts";
import type { Order } from "./drive.ts";

/** The only order that a cover accepts during a lockout. */
export function allowedOrder({ position }: Lockout): Order {
  return position ?? "stop";
}

/** Decides when a lockout moves a cover. It does no I/O. */
export class CoverLock {
  /** The order of the lockout in force. */
  #order: Order | undefined;
  #isCarriedOut = false;

  /**
   * A shutter gets its order again after each stop or fault. A door gets one only as the condition begins.
   *
   * @param canMove whether the relays work
   * @returns the order to give now, or `released` if a lockout has just ended
   */
  next(
    lockout: Lockout | undefined,
    settings: DeviceSettings,
    canMove: boolean,
  ): Order | "released" | undefined {
    // Otherwise each restart would retract an awning.
    if (lockout?.state === "starting") return undefined;
    const before = this.#order;
    this.#order = lockout && allowedOrder(lockout);
    if (lockout === undefined) return before === undefined ? undefined : "released";
    const isNew = this.#order !== before;
    if (!isShutter(settings)) return isNew && canMove && lockout.isLive ? lockout.position : undefined;
    const isDue = canMove && (isNew || !this.#isCarriedOut);
    this.#isCarriedOut = canMove;
    return isDue ? this.#order : undefined;
  }
}
