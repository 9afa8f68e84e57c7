// Trips, lifted blocks, and blocks that apply only because they cannot be checked. A block that does its job is no problem.
import { activeBlocks, type DeviceState, nameOf } from "@pi-controller/device-model";
import { UNCHECKED_GRACE_MS } from "@pi-controller/device-model/input";
import type { Finding, Problem } from "@pi-controller/feature/problems";
import { isOutput } from "../contract/index.ts";
import { about, type Subject } from "./subject.ts";

const MAY_BE_ON = "It may still be on, so check it.";

export interface BlockingRules {
  /** Whether a rule is still waiting for its first readings. */
  isStarting(rule: string): boolean;
  /** Whether a rule's own alarm has said that it cannot be checked. */
  hasReported(rule: string): boolean;
}

/** Has none for a thermostat, which only shows the protection of its outputs. */
export function protectionFindings(subject: Subject, rules: BlockingRules): Finding[] {
  const { kind } = subject.info;
  if (!isOutput(kind) && kind !== "cover") return [];
  return [tripOf(subject), uncheckedBlock(subject, rules), ...liftedBlocks(subject)];
}

function tripOf(subject: Subject): Finding {
  const { displayName, kind, name } = subject.info;
  const key = `trip ${name}`;
  const { rules = [], trip } = subject.state.protection ?? {};
  if (trip === undefined) {
    const recovery = `${displayName} is no longer tripped`;
    return isKnown(subject.state) ? { key, recovery, isImmediate: true } : { undecided: key };
  }
  const ofOutput = mayStillBeOn(subject) ? `${MAY_BE_ON} It is told to switch off` : "It stays off";
  const effect = kind === "cover" ? "It is held in place" : ofOutput;
  const awaited = (trip.awaits ?? trip.thenAwaits)?.filter((rule) => !rules.includes(rule));
  if (awaited !== undefined)
    return {
      ...about(subject, "waits for its protection", "is not ready yet"),
      key,
      text: `${effect} until these rules can block it again: ${awaited.join(", ")}.`,
      remedy:
        "Finish the restore, replacement or move. If a rule is disabled or missing, enable it or add it again.",
      manual: "guides/protections#trips",
      sinceMs: Date.parse(trip.since),
      alert: { topic: "stops", graceMs: UNCHECKED_GRACE_MS },
    };
  return {
    ...about(subject, "has tripped", "needs a reset"),
    key,
    severity: "critical",
    text: `It was ${trip.text}.`,
    remedy: `${effect} until you reset it on its page, or with: pictl devices reset ${nameOf(subject.info)}`,
    manual: "guides/protections#trips",
    sinceMs: Date.parse(trip.since),
    alert: { topic: "stops", isImmediate: true },
  };
}

function uncheckedBlock(subject: Subject, rules: BlockingRules): Finding {
  const { displayName, kind, name } = subject.info;
  const { protection } = subject.state;
  const key = `unknown block ${name}`;
  const ofOutput = mayStillBeOn(subject) ? "blocked" : "kept off";
  const effect = kind === "cover" ? "held in place" : ofOutput;
  const claim = `${effect} by a rule that cannot be checked`;
  const unchecked = activeBlocks(protection).filter(
    ({ isUnknown, rule }) => isUnknown && !rules.isStarting(rule),
  );
  if (unchecked.length === 0) {
    const isOver = isKnown(subject.state) && protection?.blocks.some(({ isUnknown }) => isUnknown) !== true;
    return isOver ? { key, recovery: `${displayName} is no longer ${claim}` } : { undecided: key };
  }
  const hasHadAlert =
    protection?.trip !== undefined || unchecked.every(({ rule }) => rules.hasReported(rule));
  return {
    ...about(subject, `is ${claim}`, `is ${effect} as a precaution`),
    key,
    text: unchecked.map(({ text }) => `It is ${text}.`).join("\n"),
    remedy: "Check the rule, and the devices that it reads.",
    manual: "guides/protections",
    causes: unchecked.flatMap(({ rule }) => [`rule input ${rule}`, `rule ${rule}`]),
    ...(!hasHadAlert && { alert: { topic: "rules", graceMs: UNCHECKED_GRACE_MS } }),
  };
}

function liftedBlocks(subject: Subject): Problem[] {
  const { blocks = [] } = subject.state.protection ?? {};
  const lifts = blocks.flatMap(({ lifted, rule }) =>
    lifted === undefined ? [] : `${lifted.by} has lifted the block of the rule ${rule}.`,
  );
  if (lifts.length === 0) return [];
  return [
    {
      ...about(subject, "has a lifted block", "is unprotected for now"),
      key: `lifted block ${subject.info.name}`,
      text: lifts.join("\n"),
      remedy: "The block returns by itself. The device's page shows when, and can end the lift sooner.",
      manual: "guides/protections#lift-a-block",
    },
  ];
}

/** A pin that could not be written, or a device on MQTT that has not reported "off". */
function mayStillBeOn({ info, state }: Subject): boolean {
  return info.mqtt ? Object.values(state.values)[0] !== 0 : state.status === "failed";
}

/** A device that is starting, or could not start, may not show its protection. */
function isKnown({ protection, status }: DeviceState): boolean {
  return status !== "unknown" && (status !== "failed" || protection !== undefined);
}
