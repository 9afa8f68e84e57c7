// How one step of a rule relates to its other steps, which the output's controller cannot see.
import type { DeviceCommand } from "@pi-controller/device-model";
import {
  type ActionOf,
  conditionDevicesOf,
  isOff,
  outputsOf,
  type RuleSpec,
  settingsOf,
} from "../contract/index.ts";
import { takesFallback } from "../fallback.ts";
import type { EngineComponents } from "./running-rule.ts";

type Setting = Omit<ActionOf<"set">, "type">;
type Components = Pick<EngineComponents, "allSpecs" | "devices">;

/** Empty for a step that stands alone, and for a toggle or a pulse, which must not come late. */
export function relationsOf(
  components: Components,
  spec: RuleSpec,
  step: Setting,
): Pick<DeviceCommand, "isShared" | "waitsFor"> {
  const info = components.devices.get(step.device);
  if (!takesFallback(info) || info?.momentary === true || step.value === "toggle") return {};
  const waitsFor = isOff(step.value) ? [] : releasableBlocks(components, spec, step.device);
  return { ...(isShared(spec, step) && { isShared: true }), ...(waitsFor.length > 0 && { waitsFor }) };
}

/** A rule that begins by switching an output off may be a cut-off, so its "off" applies to everyone. */
function isShared(spec: RuleSpec, step: Setting): boolean {
  const steps = settingsOf(spec).filter(({ device }) => device === step.device);
  const [first = step, last = step] = [steps.at(0), steps.at(-1)];
  if (isOff(step.value)) return isLastingOff(step) && !isOff(first.value);
  return step.forSeconds !== undefined || isLastingOff(last);
}

function isLastingOff({ forSeconds, value }: Setting): boolean {
  return isOff(value) && forSeconds === undefined;
}

/** Leaves out a block that reads the output itself. That one ends by taking effect, so the output would go on and off. */
function releasableBlocks({ allSpecs, devices }: Components, spec: RuleSpec, output: string): string[] {
  const { rules = [] } = devices.stateOf(output).protection ?? {};
  if (rules.length === 0) return [];
  const outputs = outputsOf(spec);
  const isReleasable = (block: RuleSpec): boolean => {
    const inputs = conditionDevicesOf(block);
    return !inputs.includes(output) && inputs.some((input) => outputs.includes(input));
  };
  return allSpecs()
    .filter((each) => rules.includes(each.name) && isReleasable(each))
    .map(({ name }) => name);
}
