import { idleInput, type LineConfig } from "@pi-controller/hardware";
import {
  isDriven,
  isExpanderLine,
  isInverted,
  type Level,
  type OutputTerms,
  offLevelOf,
  type Pull,
  type ReservationRecord,
} from "@pi-controller/hardware/schemas";
import { lineOfResource } from "../../resources/resource-text.ts";
import type { Reservation } from "../reservation.ts";

/** Why a pin must be made safe: its lease has ended and the line is released, or an emergency stop is active. */
export type Situation = "ended" | "stopped";

export type SafeState =
  | { readonly kind: "drive"; readonly level: Level }
  | { readonly kind: "input"; readonly pull: Pull | "power-up" }
  /** Leave the pin unchanged. */
  | { readonly kind: "leave" };

/** A Raspberry Pi has resistors to 3.3 V on these pins, which are far stronger than the chip's pull-downs. */
const FIXED_PULL_UPS: readonly number[] = [2, 3];

/**
 * Chooses a pin's safe state. A pin that was never driven stays undriven, whatever `onExpire` says, and an emergency
 * stop never leaves a driven pin as it is.
 *
 * @param idlePull for an input that ends
 */
export function safeStateOf(
  record: OutputTerms & Pick<ReservationRecord, "resource">,
  situation: Situation,
  idlePull: Pull | "power-up" = "power-up",
): SafeState {
  const { mode, onExpire, resource } = record;
  if (!isDriven(mode))
    return situation === "ended" && mode.kind === "input"
      ? { kind: "input", pull: idlePull }
      : { kind: "leave" };
  if (onExpire === "hold" && situation === "ended") return { kind: "leave" };
  const pull = offPullOf(record);
  const line = lineOfResource(resource) ?? -1;
  // Expanders have no pull-downs, and their pull-ups are out of the guard's reach.
  const canBePulled = !isExpanderLine(line) && !(pull === "down" && FIXED_PULL_UPS.includes(line));
  const isPulled = canBePulled && onExpire !== "low" && onExpire !== "high";
  return isPulled ? { kind: "input", pull } : { kind: "drive", level: offLevelOf(record) };
}

export function offPullOf(terms: OutputTerms): Pull {
  return (offLevelOf(terms) === "high") === isInverted(terms.mode) ? "down" : "up";
}

export function safeConfig(
  terms: OutputTerms,
  state: Exclude<SafeState, { readonly kind: "leave" }>,
): LineConfig {
  return state.kind === "drive" ? outputConfig(terms, state.level) : { ...idleInput, pull: state.pull };
}

/** For a PWM mode, `low` matches a duty cycle of 0, so an inverted line is high. */
export function outputConfig(terms: OutputTerms, level: Level): LineConfig {
  const { mode } = terms;
  const drive = mode.kind === "output" ? mode.drive : "push-pull";
  // The pull of an open drain or source decides its undriven level, and the kernel would keep that of the pin's last use.
  const pulls = { "push-pull": offPullOf(terms), "open-drain": "up", "open-source": "down" } as const;
  return { direction: "output", activeLow: isInverted(mode), drive, level, pull: pulls[drive] };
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
