// The line below a device's state. A tile has one only for a surprise or a running timer.
import type { Actor, DeviceInfo, DeviceKind, DeviceState, Reason } from "@pi-controller/device-model";
import { describeLastKnown, pendingOn } from "@pi-controller/devices/contract/text";
import { lockoutOf } from "./protection.ts";

/** The page formats the times, because they depend on the current time. */
export type NotePart = string | { readonly time: "ago" | "until" | "on-in" | "off-in"; readonly at: string };
export type Note = readonly NotePart[];

/** Nodes give these failures the same `source` as the routine reasons of their rules and thermostats. */
const RULE_FAILURE = /has lost its input|could not check|was suspended|wants it \w+ \(|cannot run/;
/** A thermostat's obstacles that pass by themselves. */
const ROUTINE_WAIT = /its minimum \w+ time|dead time|waiting for the first reading|no longer/;

/** How rules, formulas and thermostats say that a device which they read has no value. */
const LOST_INPUT =
  /(?:^|\(|: )(?:[Tt]he (?:state|position) of ([^:()]+?) is unknown|([a-z\d-]+) (?:has failed|has sent no|reports no))/;

/**
 * A tile's note without the workings of rules, which the device's page has.
 *
 * @param isPlain for a family member or a wall tablet
 */
export function briefNote(note: Note, isPlain: boolean): Note {
  const index = note.findIndex(
    (part) => typeof part === "string" && (LOST_INPUT.test(part) || RULE_FAILURE.test(part)),
  );
  const text = note[index];
  if (typeof text !== "string") return note;
  const [, unknown, input = unknown] = LOST_INPUT.exec(text) ?? [];
  if (input === undefined && !isPlain) return note;
  return [
    ...note.slice(0, index),
    input === undefined ? "its automation is not working" : `${input} is unavailable`,
  ];
}

/** A failure, a block, a trip or an override. Empty while the device does what its owner expects. */
export function surpriseOf(kind: DeviceKind, state: DeviceState): Note {
  const { problem, protection, reason, status, warning } = state;
  if (status === "stopped") return [reason?.text ?? actorText({ type: "stop" })];
  if (status !== "ok") return problem === undefined ? [] : [problem];
  const lockout = lockoutOf(state);
  if (lockout !== undefined) return [lockout.cause];
  const [liftEnd] = (protection?.blocks ?? []).flatMap(({ lifted }) => lifted?.until ?? []).sort();
  if (liftEnd !== undefined) return ["block lifted ", { time: "until", at: liftEnd }];
  if (warning !== undefined) return [warning];
  if (reason === undefined || pendingOn(state) !== undefined) return [];
  if (kind === "thermostat") return thermostatSurprise(reason);
  return isSurprising(reason, state) ? withEnd(reason.text, reason.until) : [];
}

function isSurprising({ overruled, source, text, until }: Reason, state: DeviceState): boolean {
  if (source === "old-card" || RULE_FAILURE.test(text)) return true;
  if (overruled !== undefined) return source !== "shortest-time";
  // A command that ends without a timer is a pause, or overrides a thermostat.
  return source === "command" && until !== undefined && until !== state.until;
}

function thermostatSurprise({ overruled, source, text, until }: Reason): Note {
  if (overruled !== undefined && !ROUTINE_WAIT.test(overruled.text)) return [overruled.text];
  const isOverridden = ["override", "standing", "fallback"].includes(source);
  return isOverridden ? withEnd(text.replace(/^target [^,]+, /, ""), until) : [];
}

/** The values that a device had when its node was last heard, and their age. Empty unless that node is out of reach. */
export function lastKnownOf({ channels }: Pick<DeviceInfo, "channels">, state: DeviceState): Note {
  const { lastKnown } = state;
  return lastKnown === undefined
    ? []
    : [`was ${describeLastKnown({ channels, state })}, `, { time: "ago", at: lastKnown.at }];
}

/** A countdown, a fade or a sequence's step. */
export function progressOf(kind: DeviceKind, state: DeviceState): Note {
  const { fade, reason, status, until } = state;
  // The end of a thermostat's override is no countdown to "off": it returns to its earlier target.
  if (status !== "ok" || kind === "thermostat") return [];
  const pending = pendingOn(state);
  if (pending !== undefined) return [{ time: "on-in", at: pending.at }];
  if (fade !== undefined) return withEnd("fading", fade.until);
  if (kind === "sequence" && reason !== undefined) return withEnd(reason.text, reason.until);
  return until === undefined ? [] : [{ time: "off-in", at: until }];
}

/** The full answer to "Why?". Empty for a working input. */
export function explanationOf(kind: DeviceKind, state: DeviceState): Note {
  const { changedBy, problem, reason, sequence, status } = state;
  if (status === "failed" || status === "unknown") return [problem ?? "no current state"];
  const overruled = reason?.overruled === undefined ? [] : [`; ${reason.overruled.text}`];
  const lockout = lockoutOf(state);
  if (lockout !== undefined)
    return [`${lockout.type} ${lockout.cause}`, ...(kind === "thermostat" ? [] : overruled)];
  if (sequence?.phase === "running")
    return changedBy === undefined ? [] : [`started ${actorText(changedBy)}`];
  if (sequence !== undefined)
    return [`its last run ${sequence.phase === "finished" ? "has" : "was"} ${sequence.phase}`];
  if (reason !== undefined) {
    const isCountedDown = kind !== "thermostat" && reason.until === state.until;
    return [...withEnd(reason.text, isCountedDown ? undefined : reason.until), ...overruled];
  }
  const actor: Actor | undefined = status === "stopped" ? { type: "stop" } : changedBy;
  return actor === undefined ? [] : [`switched ${actorText(actor)}`];
}

function withEnd(text: string, until: string | undefined): Note {
  return until === undefined ? [text] : [text, " ", { time: "until", at: until }];
}

/** Completes "Switched …", such as `by ann` or `after a restart`. */
function actorText({ type, name }: Actor): string {
  const texts: Readonly<Record<Actor["type"], string>> = {
    user: `by ${name ?? "a user"}`,
    rule: name === undefined ? "by a rule" : `by rule ${name}`,
    mqtt: "over MQTT",
    timer: "by its timer",
    restart: "after a restart",
    stop: "by a stop of outputs",
  };
  return texts[type];
}
