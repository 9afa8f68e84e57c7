import type { Level, ReservationRecord } from "@pi-controller/hardware/schemas";
import type { Reservation } from "../reservation.ts";

/** Why a pin must be made safe: its lease has ended and the line is released, or an emergency stop is active. */
export type Situation = "ended" | "stopped";

export type SafeState =
  | { readonly kind: "drive"; readonly level: Level }
  | { readonly kind: "input" }
  /** Leave the pin unchanged. */
  | { readonly kind: "leave" };

/**
 * Chooses a pin's safe state. A pin that was never driven stays undriven, whatever `onExpire` says, and an emergency
 * stop never leaves a driven pin as it is.
 */
export function safeStateOf(
  { mode, onExpire }: Pick<ReservationRecord, "mode" | "onExpire">,
  situation: Situation,
): SafeState {
  if (mode.kind !== "output" && mode.kind !== "pwm") {
    return situation === "ended" && mode.kind === "input" ? { kind: "input" } : { kind: "leave" };
  }
  switch (onExpire) {
    case "low":
    case "high":
      return { kind: "drive", level: onExpire };
    case "input":
      return { kind: "input" };
    case "hold":
      return situation === "ended" ? { kind: "leave" } : { kind: "input" };
  }
}

/** Longer than a peer takes to restart. */
const RESTART_MS = 60_000;

/**
 * Whether an output keeps driving while the peer restarts: only if its value is kept across restarts, and nothing would
 * have made it safe in the meantime.
 */
export function staysOverRestart({ endsAtMs, phase, pin, record }: Reservation, uptimeMs: number): boolean {
  const { keep, mode, watchdogMs } = record;
  if (!keep || mode.kind !== "output" || phase !== "held" || pin.isStopped || watchdogMs !== null)
    return false;
  return endsAtMs === null || endsAtMs - uptimeMs > RESTART_MS;
}
