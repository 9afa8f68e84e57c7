// Rules in words, for the web UI, pictl and alerts. Safe to import in a browser.
import {
  channelOf,
  type DeviceInfo,
  type DeviceKind,
  describeQuantity,
  describeSeconds,
} from "@pi-controller/device-model";
import {
  type Action,
  inputOf,
  outputsOf,
  type RuleSpec,
  type ThermostatSpec,
  type Trigger,
  type Weekday,
  weekdays,
} from "./contract/schemas.ts";

export { channelOf, describeQuantity, describeSeconds };

/** Looks up what a rule refers to. Without an answer, a sentence uses the name or id. */
export interface Names {
  device?(name: string): DeviceInfo | undefined;
  node?(id: string): string;
}

const STATE_WORDS: Partial<Record<DeviceKind, Record<"on" | "off", string>>> = {
  button: { on: "is pressed", off: "is released" },
  contact: { on: "closes", off: "opens" },
};
const list = (items: readonly string[]): string => new Intl.ListFormat("en-GB").format(items);

/** For example "When Door opens, switch Light on for 5 minutes." */
export function describeRule({ actions = [], thermostat, when }: RuleSpec, names: Names = {}): string {
  if (thermostat !== undefined) return describeThermostat(thermostat, names);
  if (when === undefined) return "";
  return `${describeTrigger(when, names)}, ${list(actions.map((action) => describeAction(action, names)))}.`;
}

/** Describes a rule's behaviour without its input. Undefined if it lacks an input or outputs. */
export function describeFallback(spec: RuleSpec, names: Names = {}): string | undefined {
  const input = inputOf(spec);
  const outputs = outputsOf(spec).map((name) => labelOf(name, names));
  if (input === undefined || outputs.length === 0) return undefined;
  const outcome =
    spec.onStale === "keep" ? `leave ${list(outputs)} unchanged` : `switch ${list(outputs)} ${spec.onStale}`;
  return `If ${labelOf(input, names)} fails or goes stale, ${outcome}.`;
}

/** For example "opens". */
export function describeChange(kind: DeviceKind | undefined, to: "on" | "off" | undefined): string {
  return to === undefined ? "changes" : ((kind && STATE_WORDS[kind]?.[to]) ?? `turns ${to}`);
}

export function describeTrigger(when: Trigger, names: Names): string {
  switch (when.type) {
    case "change": {
      const change = describeChange(names.device?.(when.device)?.kind, when.to);
      const stays = when.forSeconds === undefined ? "" : ` and stays that way${during(when.forSeconds)}`;
      return `When ${labelOf(when.device, names)} ${change}${stays}`;
    }
    case "reading": {
      const channel = channelOf(names.device?.(when.device), when.channel, "trigger");
      const quantity = (channel?.name ?? when.channel ?? "reading").replaceAll("_", " ");
      const side = when.above === undefined ? "below" : "above";
      const threshold = describeQuantity(when.above ?? when.below ?? 0, channel);
      return `When the ${quantity} of ${labelOf(when.device, names)} is ${side} ${threshold}${during(when.forSeconds)}`;
    }
    case "event": {
      const job = when.job === undefined ? "" : ` for the job ${when.job}`;
      const node = when.node === undefined ? "" : ` on ${names.node?.(when.node) ?? when.node}`;
      return `When the event ${when.event} happens${job}${node}`;
    }
    case "time":
      return `At ${when.at} (${when.timeZone}) ${describeDays(when.days ?? weekdays)}`;
  }
}

function describeAction(action: Action, names: Names): string {
  if (action.type === "job") return `run the job ${action.job}`;
  if (action.type === "alert") return `send the alert “${action.title}”`;
  const { device, forSeconds, value } = action;
  const label = labelOf(device, names);
  if (value === "toggle") return `toggle ${label}${during(forSeconds)}`;
  if (typeof value === "string") return `switch ${label} ${value}${during(forSeconds)}`;
  return `set ${label} to ${describeQuantity(value, names.device?.(device)?.channels[0])}${during(forSeconds)}`;
}

function describeThermostat(thermostat: ThermostatSpec, names: Names): string {
  const { hysteresis, mode, output, sensor, target } = thermostat;
  const channel = channelOf(names.device?.(sensor), thermostat.channel, "thermostat");
  const band = `${describeQuantity(target, channel)} (±${describeQuantity(hysteresis / 2, undefined)})`;
  return `Keep ${labelOf(sensor, names)} at ${band} by ${mode}ing with ${labelOf(output, names)}.`;
}

function describeDays(days: readonly Weekday[]): string {
  const chosen = weekdays.filter((day) => days.includes(day));
  if (chosen.length === weekdays.length) return "every day";
  if (chosen.join() === "mon,tue,wed,thu,fri") return "on weekdays";
  if (chosen.join() === "sat,sun") return "at weekends";
  return `on ${list(chosen.map((day) => day.charAt(0).toUpperCase() + day.slice(1)))}`;
}

function during(seconds: number | undefined): string {
  return seconds === undefined ? "" : ` for ${describeSeconds(seconds)}`;
}

function labelOf(device: string, names: Names): string {
  return names.device?.(device)?.displayName ?? device;
}
