// A rule while it is edited. Numbers are text, so that half-typed input survives and the schema can report it.

import { type DeviceInfo } from "@pi-controller/device-model";
import { isOutput } from "@pi-controller/devices/contract";
import {
  type Action,
  type ActionOf,
  type RuleSpec,
  type ThermostatSpec,
  type Trigger,
  weekdays,
} from "@pi-controller/rules/contract";
import { channelOf } from "@pi-controller/rules/describe";
import { amountIn, filledIn, numberIn } from "../forms/filled-in.ts";
import { typedSeconds } from "../forms/typed-duration.ts";

export interface ActionDraft {
  /** A stable key for rendering. */
  readonly key: number;
  readonly type: Exclude<Action["type"], "wait">;
  readonly device: string;
  readonly command: string;
  readonly number: string;
  readonly forSeconds: string;
  readonly job: string;
  readonly title: string;
  readonly text: string;
  readonly severity: ActionOf<"alert">["severity"];
}

export interface RuleDraft {
  readonly isNew: boolean;
  readonly name: string;
  readonly displayName: string;
  readonly enabled: boolean;
  readonly type: Trigger["type"] | "thermostat";
  /** The input, which for a thermostat is its sensor. */
  readonly device: string;
  readonly channel: string;
  readonly to: string;
  readonly side: "above" | "below";
  /** For a thermostat, its target. */
  readonly threshold: string;
  readonly hysteresis: string;
  readonly forSeconds: string;
  readonly event: string;
  readonly eventNode: string;
  readonly eventJob: string;
  readonly at: string;
  readonly days: readonly string[];
  /** Empty for the default. */
  readonly timeZone: string;
  readonly actions: readonly ActionDraft[];
  readonly output: string;
  readonly mode: ThermostatSpec["mode"];
  readonly minOnSeconds: string;
  readonly minOffSeconds: string;
  readonly overrideSeconds: string;
  readonly onStale: RuleSpec["onStale"];
  readonly staleAfterSeconds: string;
  readonly node: string;
}

const textOf = (value: number | undefined): string => (value === undefined ? "" : String(value));

export function newAction(key: number): ActionDraft {
  return {
    key,
    type: "set",
    device: "",
    command: "on",
    number: "",
    forSeconds: "",
    job: "",
    title: "",
    text: "",
    severity: "warning",
  };
}

export function newDraft(type: RuleDraft["type"]): RuleDraft {
  return {
    isNew: true,
    name: "",
    displayName: "",
    enabled: true,
    type,
    device: "",
    channel: "",
    to: "on",
    side: "above",
    threshold: "",
    hysteresis: type === "thermostat" ? "1" : "",
    forSeconds: "",
    event: "",
    eventNode: "",
    eventJob: "",
    at: "07:00",
    days: weekdays,
    timeZone: "",
    actions: [newAction(0)],
    output: "",
    mode: "heat",
    minOnSeconds: "60",
    minOffSeconds: "60",
    overrideSeconds: "1800",
    onStale: "off",
    staleAfterSeconds: "",
    node: "",
  };
}

/** A new rule that sets this device if it is an output, and watches it otherwise. */
export function draftFor({ kind, name }: DeviceInfo): RuleDraft {
  if (isOutput(kind)) return { ...newDraft("change"), actions: [{ ...newAction(0), device: name }] };
  return { ...newDraft(kind === "sensor" || kind === "counter" ? "reading" : "change"), device: name };
}

/** @param rule one that `isBasicRule` accepts; the editor has no fields for anything else */
export function draftOf(rule: RuleSpec): RuleDraft {
  const { actions, displayName = "", enabled, name, node = "", onStale, thermostat, when } = rule;
  return {
    ...newDraft(when?.type ?? "thermostat"),
    isNew: false,
    name,
    displayName,
    enabled,
    node,
    onStale,
    staleAfterSeconds: textOf(rule.staleAfterSeconds),
    ...(when && triggerDraft(when)),
    ...(actions && { actions: actions.filter((action) => action.type !== "wait").map(actionDraft) }),
    ...(thermostat && thermostatDraft(thermostat)),
  };
}

function triggerDraft(when: Trigger): Partial<RuleDraft> {
  switch (when.type) {
    case "change":
      return { device: when.device, to: when.to ?? "", forSeconds: textOf(when.forSeconds) };
    case "reading":
      return {
        device: when.device,
        channel: when.channel ?? "",
        side: when.above === undefined ? "below" : "above",
        threshold: textOf(when.above ?? when.below),
        hysteresis: textOf(when.hysteresis),
        forSeconds: textOf(when.forSeconds),
      };
    case "event":
      return { event: when.event, eventNode: when.node ?? "", eventJob: when.job ?? "" };
    case "time":
      return { at: when.at, days: when.days ?? weekdays, timeZone: when.timeZone };
  }
}

function actionDraft(action: ActionOf<ActionDraft["type"]>, key: number): ActionDraft {
  if (action.type === "job") return { ...newAction(key), ...action };
  if (action.type === "alert") return { ...newAction(key), ...action, text: action.text ?? "" };
  const { device, forSeconds, value } = action;
  const command =
    typeof value === "number" ? ({ command: "number", number: String(value) } as const) : { command: value };
  return { ...newAction(key), device, forSeconds: textOf(forSeconds), ...command };
}

function thermostatDraft(thermostat: ThermostatSpec): Partial<RuleDraft> {
  return {
    device: thermostat.sensor,
    channel: thermostat.channel ?? "",
    output: thermostat.output,
    mode: thermostat.mode,
    threshold: textOf(thermostat.target),
    hysteresis: textOf(thermostat.hysteresis),
    minOnSeconds: textOf(thermostat.minOnSeconds),
    minOffSeconds: textOf(thermostat.minOffSeconds),
    overrideSeconds: textOf(thermostat.overrideSeconds),
  };
}

export function hasOutputs({ actions, type }: RuleDraft): boolean {
  return type === "thermostat" || actions.some((action) => action.type === "set");
}

/** The request for a draft, not validated yet. It leaves out the fields that the editor does not show. */
export function requestOf(typed: RuleDraft, devices: readonly DeviceInfo[] = []): object {
  const draft = withoutUnits(typed, devices);
  const { actions, displayName, enabled, name, node, onStale, type } = draft;
  return {
    ...filledIn({
      name: name.trim(),
      displayName: displayName.trim(),
      node: hasOutputs(draft) ? "" : node,
      staleAfterSeconds: typedSeconds(draft.staleAfterSeconds),
    }),
    enabled,
    onStale,
    ...(type === "thermostat"
      ? { thermostat: thermostatOf(draft) }
      : { when: { type, ...triggerOf(draft, type) }, actions: actions.map(actionOf) }),
  };
}

/** A number may be followed by its device's unit, as in `21 °C` or `50%`. */
function withoutUnits(draft: RuleDraft, devices: readonly DeviceInfo[]): RuleDraft {
  const plain = (text: string, name: string, channel = ""): string => {
    const device = devices.find((each) => each.name === name);
    const use = draft.type === "thermostat" ? "thermostat" : "trigger";
    return String(amountIn(text, channelOf(device, channel || undefined, use)?.unit ?? ""));
  };
  return {
    ...draft,
    threshold: plain(draft.threshold, draft.device, draft.channel),
    hysteresis: plain(draft.hysteresis, draft.device, draft.channel),
    actions: draft.actions.map((action) => ({ ...action, number: plain(action.number, action.device) })),
  };
}

function triggerOf(draft: RuleDraft, type: Trigger["type"]): object {
  const { at, channel, days, device, event, to } = draft;
  const forSeconds = typedSeconds(draft.forSeconds);
  switch (type) {
    case "change":
      return filledIn({ device, to, forSeconds: to === "" ? "" : forSeconds });
    case "reading":
      return {
        ...filledIn({ device, channel, hysteresis: numberIn(draft.hysteresis), forSeconds }),
        [draft.side]: numberIn(draft.threshold),
      };
    case "event":
      return filledIn({
        event,
        node: draft.eventNode,
        job: event.startsWith("jobs.") ? draft.eventJob.trim() : "",
      });
    case "time":
      return {
        at,
        timeZone: draft.timeZone,
        ...(days.length < weekdays.length && { days: weekdays.filter((day) => days.includes(day)) }),
      };
  }
}

function actionOf({ command, device, type, ...action }: ActionDraft): object {
  if (type === "job") return filledIn({ type, job: action.job });
  if (type === "alert")
    return filledIn({ type, title: action.title, text: action.text, severity: action.severity });
  const value = command === "number" ? numberIn(action.number) : command;
  return filledIn({
    type,
    device,
    value,
    forSeconds: command === "off" ? "" : typedSeconds(action.forSeconds),
  });
}

function thermostatOf(draft: RuleDraft): object {
  return filledIn({
    sensor: draft.device,
    channel: draft.channel,
    output: draft.output,
    mode: draft.mode,
    target: numberIn(draft.threshold),
    hysteresis: numberIn(draft.hysteresis),
    minOnSeconds: typedSeconds(draft.minOnSeconds),
    minOffSeconds: typedSeconds(draft.minOffSeconds),
    overrideSeconds: typedSeconds(draft.overrideSeconds),
  });
}
