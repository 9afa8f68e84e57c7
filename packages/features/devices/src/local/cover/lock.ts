import type { Lockout } from "../protection/lockout.ts";
import type { DriveStatus, Order } from "./drive.ts";

/** A door that cannot follow within this time does not move later, when somebody may be in its way. */
const ONSET_LASTS_MS = 1_000;

/** The only order that a cover accepts during a lockout. */
export function allowedOrder({ position }: Lockout): Order {
  return position ?? "stop";
}

/** The warning for a door that rests elsewhere than where it is to be held. */
export function misplacementOf(
  lockout: Lockout | undefined,
  { motion, position }: DriveStatus,
): string | undefined {
  const isMisplaced =
    lockout?.state === "holds" && motion === "stopped" && (lockout.position ?? position) !== position;
  return isMisplaced
    ? "It is not in the position of its block. Check that its way is clear, and move it there"
    : undefined;
}

/** Decides when a lockout moves a cover. It does no I/O. `canMove` says whether the relays work. */
export class CoverLock {
  /** The order of the lockout in force. */
  #order: Order | undefined;
  #isSent = false;
  #lastOnsetMs: number | undefined;

  /** The position to which the lockout in force has sent a shutter. */
  get heldAt(): number | undefined {
    return this.#isSent && typeof this.#order === "number" ? this.#order : undefined;
  }

  /**
   * A shutter gets its order again after each stop or fault.
   *
   * @param target the position that it is moving to, if any
   * @returns the order to give now, or `released` if a lockout has just ended
   */
  forShutter(
    lockout: Lockout | undefined,
    canMove: boolean,
    target: number | undefined,
  ): Order | "released" | undefined {
    // It only halts, because otherwise each restart would retract an awning.
    if (lockout?.state === "starting") {
      if (target === undefined || target === lockout.position) return undefined;
      this.#isSent = false;
      return "stop";
    }
    const before = this.#order;
    this.#order = lockout && allowedOrder(lockout);
    if (lockout === undefined) return before === undefined ? undefined : "released";
    const isDue = canMove && (this.#order !== before || !this.#isSent);
    this.#isSent = canMove;
    return isDue ? this.#order : undefined;
  }

  /** Something else has moved the shutter, so its order is due again. */
  repeat(): void {
    this.#isSent = false;
  }

  /** A door gets one order, as the condition begins. @param nowMs by the monotonic clock */
  forDoor(lockout: Lockout | undefined, canMove: boolean, nowMs: number): Order | undefined {
    if (lockout?.onsetMs === undefined || lockout.onsetMs === this.#lastOnsetMs) return undefined;
    this.#lastOnsetMs = lockout.onsetMs;
    return canMove && nowMs - lockout.onsetMs < ONSET_LASTS_MS ? lockout.position : undefined;
  }
}
