// The displayed state of an output on MQTT. Its value is always one that the device has reported.
import type { DeviceState } from "@pi-controller/device-model";
import { NOT_SWITCHED_OFF } from "../../mqtt/address.ts";
import { problemOf } from "../driver.ts";
import type { ReportedState } from "./reported-state.ts";
import type { WantedState } from "./wanted-state.ts";

interface Sides {
  readonly reported: ReportedState;
  readonly wanted: WantedState;
}

/** Why the device is not known to have the wanted state. Undefined if it has, or still has time to confirm it. */
export function failureOf({ reported, wanted }: Sides): string | undefined {
  const { outage } = reported.endpoint;
  if (wanted.isConfirmed) return undefined;
  if (outage !== undefined) return outage.problem;
  if (wanted.progress !== "overdue") return undefined;
  const isContradicted = reported.value !== undefined && reported.value > 0 !== wanted.isOn;
  const detail = isContradicted ? `it last reported ${wordFor(!wanted.isOn)}` : `it ${silenceOf(reported)}`;
  return `${wanted.isOn ? "It did not switch on" : NOT_SWITCHED_OFF}: ${detail}`;
}

/** Corrects the controller's state by the device's reports. @param warning outranks the controller's own */
export function shownState(own: DeviceState, sides: Sides, warning: string | undefined): DeviceState {
  const { reported, wanted } = sides;
  const { outage, silence } = reported.endpoint;
  const { isKeptOff, protection } = own;
  const held = { ...(protection && { protection }), ...(isKeptOff && { isKeptOff }) };
  const failure = failureOf(sides);
  if (own.status === "failed") return own;
  if (outage !== undefined) return { ...outage, ...held };
  if (failure !== undefined) return { status: "failed", values: {}, problem: problemOf(failure), ...held };
  if (reported.value !== undefined) return withValue(own, reported, warning);
  const problem = reported.canAsk ? problemOf(`It ${silenceOf(reported)}`) : silence.problem;
  if (!reported.isMute || !wanted.isConfirmed) return { ...silence, problem, ...held };
  // Only a command may make it report, so it has to stay operable.
  const { reason: _reason, ...others } = own;
  return { ...others, values: {}, warning: warning ?? problem };
}

function withValue(own: DeviceState, reported: ReportedState, warning: string | undefined): DeviceState {
  const [channel = "", value = 0] = Object.entries(own.values)[0] ?? [];
  const actual = reported.value ?? 0;
  const state = { ...own, ...(warning && { warning: problemOf(warning) }) };
  // The reason explains the wanted value.
  const { reason: _reason, ...others } = state;
  if (reported.travel.phase === "closing") return { ...others, values: { [channel]: 1 } };
  if (reported.has(value)) return state;
  const values = { [channel]: actual };
  if (actual > 0 && value > 0) return { ...state, values, warning: `It was set to ${Math.round(value)} %` };
  return { ...others, values };
}

function silenceOf({ endpoint }: ReportedState): string {
  return `does not answer on ${endpoint.dialect.topics[0]}`;
}

function wordFor(isOn: boolean): string {
  return isOn ? "on" : "off";
}
