// The checks of a sequence, and of the durations of any rule's actions, that the schema cannot make.
import { commandsOf } from "@pi-controller/device-model";
import type { Devices, Problems } from "./check-condition.ts";
import { type ActionOf, isCommandWord, isOff, lengthOf, type RuleSpec } from "./contract/index.ts";

const SEQUENCE_FIELDS: ReadonlySet<string> = new Set([
  "name",
  "displayName",
  "kind",
  "room",
  "confirm",
  "afterRestart",
  "enabled",
  "actions",
  "staleAfterSeconds",
  "node",
  "placement",
]);

export function* sequenceProblems(devices: Devices, spec: RuleSpec): Problems {
  const { actions, kind, name, onStale } = spec;
  if (kind === undefined) {
    for (const field of ["room", "confirm", "afterRestart"] as const)
      if (spec[field] !== undefined) yield { field, message: "applies only to a sequence" };
    return;
  }
  for (const [field, value] of Object.entries({
    ...spec,
    onStale: onStale === "off" ? undefined : onStale,
  })) {
    if (value !== undefined && !SEQUENCE_FIELDS.has(field))
      yield { field, message: "does not apply to a sequence; put it into a rule that starts the sequence" };
  }
  if (actions === undefined) yield { field: "actions", message: "is required for a sequence" };
  const namesake = devices.get(name);
  // Its device has the rule's name as its id, and must be shown under that name.
  if ((devices.nameOf?.(name) ?? name) !== name)
    yield { field: "name", message: "is or was that of a renamed device" };
  else if (namesake !== undefined && namesake.isNode !== true && namesake.kind !== "sequence")
    yield { field: "name", message: `is already that of a ${namesake.kind}` };
  for (const [index, action] of (actions ?? []).entries()) {
    if (action.type === "set" && action.device === name)
      yield { field: `actions[${index}].device`, message: "a sequence cannot start or stop itself" };
  }
}

export function* timingProblems(devices: Devices, action: ActionOf<"set">, field: string): Problems {
  const { forSeconds, overSeconds, value, wait } = action;
  const device = devices.get(action.device);
  const commands = device && commandsOf(device);
  if (wait === true && lengthOf(action) === undefined)
    yield { field: `${field}.wait`, message: "needs a time to wait for: add forSeconds or overSeconds" };
  if (device === undefined || commands === undefined) return;
  if (overSeconds !== undefined && commands.canFade !== true)
    yield {
      field: `${field}.overSeconds`,
      message: `applies only to a dimmer or servo, not to a ${device.kind}`,
    };
  if (forSeconds === undefined) return;
  // A thermostat can be off for a while, but has no timed form of its other words.
  const isUntimed =
    device.thermostat === undefined
      ? isOff(value) && device.momentary === true
      : isCommandWord(value) && value !== "off";
  if (!commands.canBeTimed)
    yield { field: `${field}.forSeconds`, message: `does not apply to a ${device.kind}` };
  else if (isUntimed) yield { field: `${field}.forSeconds`, message: `cannot be combined with ${value}` };
  else if (overSeconds !== undefined && isOff(value))
    yield { field: `${field}.overSeconds`, message: "cannot be combined with off for a time" };
  else if (typeof overSeconds === "number" && typeof forSeconds === "number" && overSeconds > forSeconds)
    yield { field: `${field}.overSeconds`, message: "must not be longer than forSeconds, which includes it" };
}
