import type { DeviceState, Protection, Reason } from "@pi-controller/device-model";
import type { DeviceRecord } from "../../records.ts";
import { failedState, problemOf, timestamp } from "../driver.ts";
import { type Decision, deadlineOf, type Facts, keepsOff } from "./decision.ts";
import type { Outage } from "./output-pin.ts";
import type { Position } from "./position.ts";

const MAX_TEXT_LENGTH = 300;

export interface Outcome {
  readonly position: Position;
  readonly outage: Outage | undefined;
  readonly decision: Decision;
  /** When it turns itself off, by the monotonic clock. Infinite if never. */
  readonly deadlineMs: number;
  readonly isKeptOff: boolean;
  readonly protection: Protection | undefined;
  readonly warning: string | undefined;
}

/** The part of an outcome that follows from the facts alone. */
export function outcomeOf(
  facts: Facts,
  decision: Decision,
): Omit<Outcome, "outage" | "protection" | "warning"> {
  return { position: facts.position, decision, deadlineMs: deadlineOf(facts), isKeptOff: keepsOff(facts) };
}

/** An output's state as users see it. @param now one instant on the monotonic clock and in ms since 1970 */
export function stateOf(
  { channels }: DeviceRecord,
  { outage, deadlineMs, decision, isKeptOff, position, protection, warning }: Outcome,
  now: { readonly monotonicMs: number; readonly wallMs: number },
): DeviceState {
  if (outage?.status === "failed")
    return { ...failedState(outage.error, now.wallMs), ...(protection && { protection }) };
  const timeOf = (endMs: number): string => timestamp(now.wallMs + Math.max(0, endMs - now.monotonicMs));
  const until = (endMs: number): { until?: string } => (endMs === Infinity ? {} : { until: timeOf(endMs) });
  const { fade } = decision;
  const { changedAt, changedBy, value } = position;
  return {
    status: outage?.status ?? "ok",
    values: value === null ? {} : { [channels[0]?.name ?? ""]: value },
    at: timestamp(now.wallMs),
    ...(outage !== undefined && { problem: problemOf(outage.error) }),
    ...(warning !== undefined && { warning }),
    ...(changedBy !== undefined && { changedBy, changedAt }),
    ...(protection && { protection }),
    ...(isKeptOff && { isKeptOff }),
    ...until(deadlineMs),
    ...(fade && { fade: { to: fade.to, until: timeOf(fade.startMs + fade.lengthMs) } }),
    reason: { ...reasonOf(decision), ...until(Math.min(decision.untilMs ?? Infinity, deadlineMs)) },
  };
}

export function interlockWarningOf({ settings }: DeviceRecord, { interlock }: Facts): string | undefined {
  return interlock?.isAlone === true
    ? `No other output is in its interlock, ${settings.interlock}`
    : undefined;
}

/** Equal for outcomes that users cannot tell apart. @param shown see `RemoteSwitch.shown` */
export function fingerprintOf(
  { outage, deadlineMs, decision, isKeptOff, position, protection, warning }: Outcome,
  shown?: DeviceState,
): string {
  return JSON.stringify([
    shown && [shown.status, shown.values, shown.problem, shown.warning],
    outage?.error.message,
    deadlineMs,
    reasonOf(decision),
    decision.untilMs,
    decision.fade === undefined ? position.value : [Math.round(position.value ?? 0)],
    isKeptOff,
    protection,
    warning,
  ]);
}

function reasonOf({ overruled, source, text }: Decision): Reason {
  return {
    source,
    text: text.slice(0, MAX_TEXT_LENGTH),
    ...(overruled !== undefined && {
      overruled: { text: overruled.text.slice(0, MAX_TEXT_LENGTH), value: overruled.value ?? 0 },
    }),
  };
}
