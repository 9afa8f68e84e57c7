// Starting points for a new rule. They leave the devices for the user to choose.
import type { DeviceInfo } from "@pi-controller/device-model";
import type { RuleSpec } from "@pi-controller/rules/contract";
import { withBlockedDevice } from "./block-draft.ts";
import { draftOf, newDraft, type RuleDraft } from "./draft.ts";

const device = "";

interface Template extends Partial<RuleSpec> {
  /** What to choose, and what to expect. */
  readonly advice?: string;
  /** Whether its condition is about the device that it blocks. */
  readonly watchesItsOutput?: true;
}

export const protectionTemplates: Readonly<Record<string, Template>> = {
  "Dry-run protection (float switch)": {
    advice:
      "Choose the float switch, the state that it has when the tank is empty, and the pump. The off delay keeps waves from restarting the pump.",
    // Open for a contact, and dry for a water detector.
    while: { device, is: "off" },
    block: [device],
    offDelaySeconds: 30,
  },
  "Dry-run protection (level sensor)": {
    advice:
      "Choose the sensor, the lowest safe level, and the pump. If the sensor measures the distance down to the water, compare with “above”.",
    while: { device, below: 20, hysteresis: 5 },
    block: [device],
  },
  "Stuck float protection": {
    advice:
      "Choose the pump or valve both to check and to block. It trips if it runs for longer than a normal fill takes.",
    watchesItsOutput: true,
    while: { device, is: "on", forSeconds: 600 },
    block: [device],
    reset: "manual",
  },
  "Overheating protection": {
    advice:
      "Choose the heater, and a sensor other than its thermostat’s. The heater stays off until a person resets it.",
    while: { device, above: 35, hysteresis: 2 },
    block: [device],
    reset: "manual",
  },
  "Wind protection": {
    advice:
      "Choose the wind sensor, a limit in its unit, and the awning. The off delay bridges the lulls between gusts.",
    while: { device, channel: "rate", above: 30 },
    block: [{ device, value: "close" }],
    offDelaySeconds: 900,
  },
  "Open window (pause the heating)": {
    advice:
      "Choose the window contact, and the thermostat or heater. If the contact fails, the heating keeps working.",
    while: { device, is: "open", forSeconds: 60 },
    block: [device],
    whileUnknown: "allow",
  },
};

export const templates: Readonly<Record<string, Template>> = {
  ...protectionTemplates,
  "Fan by day": {
    while: {
      all: [
        { device, above: 28, hysteresis: 1 },
        { after: "sunrise", before: "sunset" },
      ],
    },
    keep: [{ device, value: "on" }],
  },
  "Watering at sunrise": {
    when: { type: "time", at: "sunrise", timeZone: "" },
    if: { device, below: 40 },
    actions: [{ type: "set", device, value: "on", forSeconds: 600 }],
  },
  "Staircase light": {
    while: { device, is: "on" },
    keep: [{ device, value: "on" }],
    offDelaySeconds: 120,
  },
  "Shutter at sunset": {
    when: { type: "time", at: "sunset", timeZone: "" },
    actions: [{ type: "set", device, value: "close" }],
  },
  "Holiday heating": {
    while: { device, is: "on" },
    keep: [{ device, value: 12 }],
  },
  "Holiday lamps": {
    while: {
      all: [
        { device, is: "on" },
        { after: "sunset", before: "23:00" },
      ],
    },
    keep: [{ device, value: "on" }],
  },
  "Freezer alarm": {
    while: { device, above: -12, hysteresis: 2, forSeconds: 900 },
    alert: { title: "The freezer is too warm", severity: "critical" },
  },
  "Door left open after dark": {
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
 */
export function withTemplate(
  { displayName, name }: RuleDraft,
  title: string,
  subject?: DeviceInfo,
): RuleDraft {
  const template = templates[title];
  const draft =
    template === undefined
      ? newDraft("change")
      : draftOf({ name, enabled: true, onStale: "off", ...template });
  const blocks = draft.blocks.map((block) => withBlockedDevice(block, subject));
  const condition =
    draft.condition && template?.watchesItsOutput === true
      ? { ...draft.condition, device: subject?.name ?? "" }
      : draft.condition;
  return { ...draft, isNew: true, name, displayName, blocks, condition };
}

/** The display name that a template gives its rule: its title without the variant in parentheses. */
export function nameOfTemplate(title: string): string {
  return title.replace(/ \(.*\)$/, "");
}
