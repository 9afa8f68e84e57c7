import {
  type DeviceState,
  describeQuantity,
  type Reason,
  type Regulation,
} from "@pi-controller/device-model";
import { type Side } from "../../contract/index.ts";
import type { DeviceRecord } from "../../records.ts";
import { problemOf, timestamp } from "../driver.ts";
import { type Facts, modeOf, type Target } from "./target.ts";

const MAX_TEXT_LENGTH = 300;

interface Output extends Side {
  /** What users call it. */
  readonly name: string;
  readonly state: DeviceState;
}

export interface Outcome {
  readonly facts: Facts;
  readonly target: Target;
  readonly regulation: Regulation;
  /** Whether it heats or cools while it is active. */
  readonly mode: Side["mode"];
  readonly outputs: readonly Output[];
  /** Why its schedule cannot run. */
  readonly timeProblem: string | undefined;
  /** See `RiseWatch`. */
  readonly riseProblem: string | undefined;
}

/** A working thermostat's state as users see it, without the time of the report. */
export function stateOf(record: DeviceRecord, outcome: Outcome): DeviceState {
  const { facts, outputs, regulation, riseProblem, target, timeProblem } = outcome;
  const { isActive, power, reading, sensorProblem } = regulation;
  const mode = modeOf(facts);
  const working = outcome.mode === "cool" ? "cooling" : "heating";
  const failed = outputs.find(({ state }) => state.status === "failed");
  const outputProblem = failed && `${failed.name} has failed: ${failed.state.problem}`;
  const warning =
    outputProblem ?? sensorProblem ?? riseProblem ?? (mode === "auto" ? timeProblem : undefined);
  return {
    status: "ok",
    values: {
      target: target.value,
      ...(reading !== undefined && { temperature: reading }),
      active: Number(isActive),
      ...(power !== undefined && { power: Math.round(power * 100) }),
    },
    thermostat: { mode, activity: isActive ? working : target.isOff ? "off" : "idle" },
    ...(warning !== undefined && { warning: problemOf(warning) }),
    ...(target.by !== undefined && { changedBy: target.by }),
    ...(target.source === "override" && target.untilMs !== undefined && { until: timestamp(target.untilMs) }),
    reason: reasonOf(record, outcome),
  };
}

/** `text` explains the target, and `overruled` why the output does not simply follow it. */
function reasonOf({ channels }: DeviceRecord, outcome: Outcome): Reason {
  const { isOff, source, text, untilMs, value } = outcome.target;
  const obstacle = outcome.outputs
    .flatMap((output) => obstacleOf(output, outcome) ?? [])[0]
    ?.slice(0, MAX_TEXT_LENGTH);
  return {
    source,
    text: isOff ? text : `target ${describeQuantity(value, channels[0])}, ${text}`,
    ...(untilMs !== undefined && { until: timestamp(untilMs) }),
    ...(obstacle !== undefined && {
      overruled: { text: obstacle, value: Number(outcome.regulation.isActive) },
    }),
  };
}

function obstacleOf(
  { name, state: { reason, status, values } }: Output,
  { regulation, target }: Outcome,
): string | undefined {
  const { reading, sensorProblem } = regulation;
  const value = values["on"] ?? values["level"];
  if (value === undefined || status === "failed") return `${name} may be on or off`;
  const position = `${name} is ${value > 0 ? "on" : "off"}`;
  if (reason !== undefined && !["thermostat", "default", "restart"].includes(reason.source))
    return `${position}: ${reason.text}`;
  if (reading !== undefined || target.isOff) return undefined;
  return sensorProblem === undefined ? "waiting for the first reading" : `${position} for lack of a reading`;
}

/** A thermostat shows the protection of one output: one that has tripped, or else one that is blocked. */
export function protectionOf(outputs: readonly Output[]): DeviceState["protection"] {
  const all = outputs.flatMap(({ state }) => state.protection ?? []);
  return all.find(({ trip }) => trip !== undefined) ?? all.find(({ blocks }) => blocks.length > 0) ?? all[0];
}
