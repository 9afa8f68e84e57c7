import {
  type DeviceState,
  describeQuantity,
  type Reason,
  type Regulation,
} from "@pi-controller/device-model";
import type { DeviceRecord } from "../../records.ts";
import { problemOf, timestamp } from "../driver.ts";
import { type Facts, modeOf, type Target } from "./target.ts";

const MAX_TEXT_LENGTH = 300;

export interface Outcome {
  readonly facts: Facts;
  readonly target: Target;
  readonly regulation: Regulation;
  readonly output: DeviceState;
  /** Why its schedule cannot run. */
  readonly timeProblem: string | undefined;
}

/** A working thermostat's state as users see it, without the time of the report. */
export function stateOf(record: DeviceRecord, outcome: Outcome): DeviceState {
  const { facts, output, regulation, target, timeProblem } = outcome;
  const { isActive, reading, sensorProblem } = regulation;
  const mode = modeOf(facts);
  const working = record.settings.mode === "cool" ? "cooling" : "heating";
  const outputProblem =
    output.status === "failed" ? `${record.settings.output} has failed: ${output.problem}` : undefined;
  const warning = outputProblem ?? sensorProblem ?? (mode === "auto" ? timeProblem : undefined);
  return {
    status: "ok",
    values: {
      target: target.value,
      ...(reading !== undefined && { temperature: reading }),
      active: Number(isActive),
    },
    thermostat: { mode, activity: isActive ? working : target.isOff ? "off" : "idle" },
    ...(warning !== undefined && { warning: problemOf(warning) }),
    ...(target.by !== undefined && { changedBy: target.by }),
    ...(target.source === "override" && target.untilMs !== undefined && { until: timestamp(target.untilMs) }),
    reason: reasonOf(record, outcome),
  };
}

/** `text` explains the target, and `overruled` why the output does not simply follow it. */
function reasonOf({ channels, settings }: DeviceRecord, outcome: Outcome): Reason {
  const { isOff, source, text, untilMs, value } = outcome.target;
  const obstacle = obstacleOf(settings.output ?? "", outcome)?.slice(0, MAX_TEXT_LENGTH);
  return {
    source,
    text: isOff ? text : `target ${describeQuantity(value, channels[0])}, ${text}`,
    ...(untilMs !== undefined && { until: timestamp(untilMs) }),
    ...(obstacle !== undefined && {
      overruled: { text: obstacle, value: Number(outcome.regulation.isActive) },
    }),
  };
}

function obstacleOf(name: string, { output: { reason }, regulation, target }: Outcome): string | undefined {
  const { isActive, reading, sensorProblem } = regulation;
  const position = `${name} is ${isActive ? "on" : "off"}`;
  if (reason !== undefined && !["thermostat", "default", "restart"].includes(reason.source))
    return `${position}: ${reason.text}`;
  if (reading !== undefined || target.isOff) return undefined;
  return sensorProblem === undefined ? "waiting for the first reading" : `${position} for lack of a reading`;
}
