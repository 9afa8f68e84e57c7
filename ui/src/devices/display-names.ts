// The API's reasons and causes call devices, rules and users by their names. The page shows their display names.
import { titleOf } from "@pi-controller/device-model";
import type { ListedDevice } from "./live/device-store.ts";

/** Display names by name. */
export interface DisplayNames {
  readonly devices: ReadonlyMap<string, string>;
  readonly rules: ReadonlyMap<string, string>;
  readonly users: ReadonlyMap<string, string>;
}

/** The names that come with the list of devices. */
export function namesIn(devices: readonly ListedDevice[]): DisplayNames {
  const titles = new Map(devices.map((device) => [device.name, titleOf(device)]));
  // Reasons call a thermostat rule by the rule's name, which differs from that of its device.
  for (const device of devices)
    if (device.definedByRule !== undefined)
      titles.set(`${device.kind} ${device.definedByRule}`, titleOf(device));
  return {
    devices: titles,
    rules: new Map(devices.flatMap(({ ruleNames = {} }) => Object.entries(ruleNames))),
    users: new Map(),
  };
}

/** The phrases that contain a name, which is in a group named after its kind. One pass leaves inserted names alone. */
const PHRASES = new RegExp(
  [
    /\brule (?<rule>[a-z\d-]+)(?=$|[,;:.]| (?:keeps|wants|while|until|no longer|could|has|had|was)\b)/,
    /\b(?:thermostat|sequence) (?<whole>[a-z\d-]+)/,
    /\b(?<verb>interlocked with|not set) (?<object>[a-z\d-]+)/,
    /\bby (?<agent>[\w.@-]+)(?=$|;)/,
    /(?<user>[\w.@-]+)(?= wants it)/,
    // Only at the start of a clause, because the last word of a display name may be a device's name.
    /(?<lead>^|\(|[;:,] |\b(?:while|whether|and|or|of) )(?<subject>[a-z\d-]+)(?= (?:is|was|has)\b)/,
  ]
    .map(({ source }) => source)
    .join("|"),
  "gu",
);

/** Turns `thermostat room-heating wants it off` into `Heating wants it off`. An unknown device or user stays as it is. */
export function withDisplayNames(text: string, { devices, rules, users }: DisplayNames): string {
  // "Value" is only the default name of a sensor's single channel.
  return text
    .replaceAll("the value of ", "")
    .replace(PHRASES, (phrase: string, ...rest: unknown[]): string => {
      const { agent, lead, object, rule, subject, user, verb, whole } = rest.at(-1) as Partial<
        Record<string, string>
      >;
      if (rule !== undefined) return `rule ${titleOf({ name: rule, displayName: rules.get(rule) })}`;
      if (object !== undefined) return `${verb} ${devices.get(object) ?? object}`;
      if (agent !== undefined) return `by ${users.get(agent) ?? agent}`;
      if (user !== undefined) return users.get(user) ?? user;
      if (subject !== undefined) return `${lead}${devices.get(subject) ?? subject}`;
      return devices.get(phrase) ?? devices.get(whole ?? "") ?? phrase;
    });
}
