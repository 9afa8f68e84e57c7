// Starting points for a new rule. They leave the devices for the user to choose, unless only one fits.
import type { DeviceInfo } from "@pi-controller/device-model";
import type { RuleSpec } from "@pi-controller/rules/contract";
import { withBlockedDevice } from "./block-draft.ts";
import { draftOf, newDraft, type RuleDraft } from "./draft.ts";

const device = "";

export interface Template extends Partial<RuleSpec> {
  /** The labels of the fields to ask for, by field name. An empty label leaves a field its own, which has the unit. */
  readonly blanks: Readonly<Record<string, string>>;
  readonly advice?: string;
  /** Whether its condition is about the device that it blocks. */
  readonly watchesItsOutput?: true;
  /** The kinds of device to offer for its condition. By default, all. */
  readonly inputKinds?: readonly DeviceInfo["kind"][];
  /** The classes to preselect. A kind is too little to go by: the only contact may be a door's. */
  readonly inputClass?: DeviceInfo["class"];
  readonly outputClass?: DeviceInfo["class"];
}

export const protectionTemplates: Readonly<Record<string, Template>> = {
  "Dry-run protection (float switch)": {
    blanks: { "while.device": "Float switch", "while.is": "State when empty", "block[0]": "Pump" },
    inputKinds: ["contact", "sensor"],
    inputClass: "level",
    outputClass: "pump",
    // Open for a contact, and dry for a water detector.
    while: { device, is: "off" },
    block: [device],
    offDelaySeconds: 30,
  },
  "Dry-run protection (level sensor)": {
    blanks: {
      "while.device": "Level sensor",
      side: "Empty when",
      "while.below": "",
      "while.above": "",
      "while.hysteresis": "",
      "block[0]": "Pump",
    },
    outputClass: "pump",
    advice: "If the sensor measures the distance down to the water, choose “above”.",
    while: { device, below: 20, hysteresis: 5 },
    block: [device],
  },
  "Stuck float protection": {
    blanks: { "block[0]": "Pump or valve", "while.forSeconds": "Longest run" },
    advice: "Allow more time than a normal fill takes.",
    watchesItsOutput: true,
    while: { device, is: "on", forSeconds: 600 },
    block: [device],
    reset: "manual",
  },
  "Overheating protection": {
    blanks: { "while.device": "Sensor", "while.above": "", "block[0]": "Heater" },
    advice: "Choose a sensor other than the thermostat’s.",
    while: { device, above: 35, hysteresis: 2 },
    block: [device],
    reset: "manual",
  },
  "Wind protection": {
    blanks: { "while.device": "Wind sensor", "while.above": "", "block[0]": "Awning" },
    while: { device, channel: "rate", above: 30 },
    block: [{ device, value: "close" }],
    offDelaySeconds: 900,
  },
  "Open window (pause the heating)": {
    blanks: { "while.device": "Window", "block[0]": "Heating" },
    while: { device, is: "open", forSeconds: 60 },
    block: [device],
    whileUnknown: "allow",
  },
};

export const templates: Readonly<Record<string, Template>> = {
  ...protectionTemplates,
  "Fan by day": {
    blanks: { "while.all[0].device": "Sensor", "while.all[0].above": "", "keep[0].device": "Fan" },
    while: {
      all: [
        { device, above: 28, hysteresis: 1 },
        { after: "sunrise", before: "sunset" },
      ],
    },
    keep: [{ device, value: "on" }],
  },
  "Watering at sunrise": {
    blanks: {
      "if.device": "Soil sensor",
      "if.below": "",
      "actions[0].device": "Valve",
      "actions[0].forSeconds": "Water for",
    },
    when: { type: "time", at: "sunrise", timeZone: "" },
    if: { device, below: 40 },
    actions: [{ type: "set", device, value: "on", forSeconds: 600 }],
  },
  "Staircase light": {
    blanks: {
      "while.device": "Button or sensor",
      "keep[0].device": "Light",
      offDelaySeconds: "Stays on for",
    },
    while: { device, is: "on" },
    keep: [{ device, value: "on" }],
    offDelaySeconds: 120,
  },
  "Shutter at sunset": {
    blanks: { "actions[0].device": "Shutter" },
    when: { type: "time", at: "sunset", timeZone: "" },
    actions: [{ type: "set", device, value: "close" }],
  },
  "Holiday heating": {
    blanks: { "while.device": "Holiday switch", "keep[0].device": "Thermostat" },
    while: { device, is: "on" },
    keep: [{ device, value: 12 }],
  },
  "Holiday lamps": {
    blanks: { "while.all[0].device": "Holiday switch", "keep[0].device": "Lamp" },
    while: {
      all: [
        { device, is: "on" },
        { after: "sunset", before: "23:00" },
      ],
    },
    keep: [{ device, value: "on" }],
  },
  "Freezer alarm": {
    blanks: { "while.device": "Sensor", "while.above": "" },
    while: { device, above: -12, hysteresis: 2, forSeconds: 900 },
    alert: { title: "The freezer is too warm", severity: "critical" },
  },
  "Door left open after dark": {
    blanks: { "while.all[0].device": "Door", "while.forSeconds": "Open for" },
    while: {
      all: [
        { device, is: "open" },
        { after: "sunset", before: "sunrise" },
      ],
      forSeconds: 600,
    },
    alert: { title: "The door is open", severity: "warning" },
  },
  "Water running": {
    blanks: { "while.device": "Water meter" },
    while: { device, channel: "rate", above: 0, forSeconds: 3_600 },
    // A drip's rate is zero for a while after a restart, which must not count as an all-clear.
    offDelaySeconds: 600,
    alert: { title: "Water has been running for an hour", severity: "warning" },
  },
};

/**
 * Replaces all but the names of a new rule. A title without a template gives an empty rule.
 *
 * @param subject the device that a protection blocks, if the user has already chosen one
 * @param devices the candidates for preselection
 */
export function withTemplate(
  { displayName, name }: RuleDraft,
  title: string,
  subject?: DeviceInfo,
  devices: readonly DeviceInfo[] = [],
): RuleDraft {
  const template = templates[title];
  const draft = template === undefined ? newDraft("change") : draftOf({ name, enabled: true, ...template });
  const output = subject ?? onlyOfClass(devices, template?.outputClass);
  const binary = devices.filter(({ channels }) => channels[0]?.type === "binary");
  const input = template?.watchesItsOutput === true ? output : onlyOfClass(binary, template?.inputClass);
  const blocks = draft.blocks.map((block) => withBlockedDevice(block, output));
  const condition = draft.condition && input ? { ...draft.condition, device: input.name } : draft.condition;
  return { ...draft, isNew: true, name, displayName, blocks, condition };
}

function onlyOfClass(devices: readonly DeviceInfo[], wanted: DeviceInfo["class"]): DeviceInfo | undefined {
  const matches = devices.filter((each) => wanted !== undefined && each.class === wanted);
  return matches.length === 1 ? matches[0] : undefined;
}

/** The display name that a template gives its rule: its title without the variant in parentheses. */
export function nameOfTemplate(title: string): string {
  return title.replace(/ \(.*\)$/, "");
}
