import type { SafeTarget } from "@pi-controller/hardware";
import type { Reservation } from "../reservation.ts";
import { safeConfig, safeStateOf } from "../stopping/safe-state.ts";
import { busTargetOf } from "../stopping/safe-transactions.ts";
import { pwmSetting } from "../writing/pins.ts";

/** What the end of its lease does to a reservation's hardware. @returns undefined if it drives nothing */
export function safeTargetOf({ isDriven, line, pin, record }: Reservation): SafeTarget | undefined {
  const { mode, resource, safeTransaction } = record;
  if (line === null) return safeTransaction && busTargetOf(resource, safeTransaction);
  const state = safeStateOf(record, "ended");
  if (!isDriven) return undefined;
  if (state.kind === "leave") return { kind: "hold" };
  const safe = safeConfig(record, state);
  if (mode.kind !== "pwm") return { kind: "pin", line, safe };
  const method = mode.method === "hardware" ? "hardware" : "software";
  return { kind: "pin", line, safe, signal: { ...pwmSetting(mode, pin.asked ?? mode, null), method } };
}
