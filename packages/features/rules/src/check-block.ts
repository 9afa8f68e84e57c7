// The checks of a rule's `block` that its schema cannot make.
import { commandsOf, type DeviceInfo, nameOf } from "@pi-controller/device-model";
import { type Devices, type Problems, withDevice } from "./check-condition.ts";
import { type BlockEntry, blocksOf, type RuleSpec } from "./contract/index.ts";

export function* blockFormProblems(devices: Devices, spec: RuleSpec): Problems {
  const { block, keep, onStale = "off" } = spec;
  for (const field of ["reset", "whileUnknown"] as const) {
    if (block === undefined && spec[field] !== undefined)
      yield { field, message: "applies only to a rule with block" };
  }
  if (block !== undefined && keep === undefined && onStale !== "off")
    yield { field: "onStale", message: "does not apply to a block; use whileUnknown" };
  const names = blocksOf(spec).map(({ device }) => device);
  for (const [index, name] of names.entries()) {
    const [field, shown] = [`block[${index}]`, devices.get(name)?.renamedTo ?? name];
    if (names.indexOf(name) !== index) yield { field, message: `${shown} appears twice` };
    else if (keep?.some(({ device }) => device === name) === true)
      yield { field, message: `${shown} cannot be both kept and blocked` };
  }
}

export function* blockDeviceProblems(devices: Devices, spec: RuleSpec): Problems {
  for (const [index, { device, value }] of blocksOf(spec).entries()) {
    yield* withDevice(devices, device, `block[${index}]`, (info) => entryProblem(info, value));
  }
}

function entryProblem(info: DeviceInfo, value: BlockEntry["value"]): string | undefined {
  const [{ cover, kind }, name] = [info, nameOf(info)];
  if (commandsOf(info) === undefined || kind === "number")
    return `must be an output, but ${name} is a ${kind}`;
  if (kind === "sequence") return `${name} is a sequence; block its outputs, or stop it with a rule`;
  if (cover === undefined)
    return value === undefined || value === "off" || value === 0
      ? undefined
      : `a block keeps a ${kind} off, so leave out the value`;
  const isValid =
    typeof value === "number"
      ? cover.canPosition
        ? value >= 0 && value <= 100
        : value === 0 || value === 100
      : value !== undefined && value !== "off";
  const positions = cover.canPosition ? "open, close, a position from 0 to 100," : "open, close";
  return isValid
    ? undefined
    : `a cover needs the value ${positions} or stop, as in { device: ${name}, value: close }`;
}
