import { type DeviceDirectory, regulatedBy, titleOf } from "@pi-controller/device-model";
import type { FamilyWording, Problem } from "@pi-controller/feature/problems";
import { alertPage } from "../alert-page.ts";
import { conditionDevicesOf, outputsOf, type RuleSpec } from "../contract/index.ts";
import type { AlarmRecord } from "../published.ts";

/** The fields that all problems of a rule have in common. @param claim completes the title, as in "is suspended" */
export function about(
  { name, displayName = name }: Pick<RuleSpec, "displayName" | "name">,
  claim: string,
): Pick<Problem, "key" | "page" | "right" | "severity" | "title"> {
  return {
    key: `rule ${name}`,
    severity: "warning",
    title: `The rule ${displayName} ${claim}`,
    page: alertPage(name),
    right: { verb: "get", resource: "rules", name },
  };
}

/** Tells those who see a rule's outputs, or the devices that its alarm watches. It names none, since they may not see them all. */
export function forFamily(devices: Pick<DeviceDirectory, "list">, spec: RuleSpec): FamilyWording {
  const affected = [...outputsOf(spec), ...(spec.alert === undefined ? [] : conditionDevicesOf(spec))];
  const controls = devices
    .list()
    .filter(
      (each) => each.definedByRule === spec.name || regulatedBy(each).some((name) => affected.includes(name)),
    );
  return {
    devices: [...affected, ...controls.map(({ name }) => name)],
    title: `The automation “${titleOf(spec)}” is not working`,
  };
}

/** Leaves out the alarm's text, which quotes readings that not every reader may see. */
export function raisedAlarm(directory: Pick<DeviceDirectory, "get" | "nameOf">, alarm: AlarmRecord): Problem {
  const { rule, severity, since, title } = alarm;
  // A virtual device, such as "holiday", is rarely what the alarm is about.
  const real = alarm.devices.filter((name) => directory.get(name)?.virtual !== true);
  return {
    key: `alarm ${rule}`,
    severity,
    title,
    text: `The rule ${rule} has raised this alarm.`,
    remedy: "Check what has caused it. The alarm ends when its condition does.",
    page: alertPage(rule, real.slice(0, 1).map(directory.nameOf)),
    right: { verb: "get", resource: "rules", name: rule },
    family: { devices: [...new Set([...real, ...alarm.devices])], title },
    sinceMs: Date.parse(since),
  };
}
