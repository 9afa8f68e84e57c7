// The checks of a rule that its schema cannot make.

import {
  commandsOf,
  type DeviceDirectory,
  type DeviceInfo,
  isDeviceName,
  nameOf,
  regulatedBy,
  timerRefusalOf,
} from "@pi-controller/device-model";
import { type FieldProblem, fieldError, MeshError, type NodeId, problemText } from "@pi-controller/schema";
import { blockDeviceProblems, blockFormProblems } from "./check-block.ts";
import {
  channelProblems,
  conditionDeviceProblems,
  conditionFormProblems,
  type Devices,
  numberProblems,
  otherClassProblems,
  type Problems,
  withDevice,
} from "./check-condition.ts";
import { invalidRule } from "./check-formulas.ts";
import { sequenceProblems, timingProblems } from "./check-sequence.ts";
import { triggerDeviceProblems, triggerFormProblems } from "./check-triggers.ts";
import {
  type ActionOf,
  blocksOf,
  conditionOf,
  devicesOf,
  inputsOf,
  isCommandWord,
  isPowerAction,
  outputsOf,
  powerActionsOf,
  type RuleSpec,
  type ThermostatSpec,
} from "./contract/index.ts";
import { findCycle } from "./cycles.ts";
import { channelOf, describeQuantity } from "./describe.ts";
import { describeChoices } from "./describe-condition.ts";
import type { RulesComponents } from "./ports.ts";

export { placeProblems } from "./check-condition.ts";
export { checkFormulas } from "./check-formulas.ts";

/** Narrow, so that a file of rules can be checked without a peer. */
interface Components {
  readonly devices: Devices;
  readonly eventLog: Pick<RulesComponents["eventLog"], "types">;
  readonly nodes: Pick<RulesComponents["nodes"], "all" | "nameOf">;
}

/**
 * @param others all rules of the mesh
 * @throws MeshError INVALID_ARGUMENT naming each wrong field; FAILED_PRECONDITION for a conflict with other rules
 */
export function checkRule(components: Components, spec: RuleSpec, others: readonly RuleSpec[]): void {
  const fields = [
    ...formProblems(components, spec),
    ...deviceProblems(components, spec),
    ...nodeProblems(components, spec),
    ...powerProblems(components, spec),
    ...otherClassProblems(components.devices, spec),
  ];
  if (fields.length > 0) throw invalidRule(components.devices, spec, fields);
  const cycle = findCycle(spec, others, (name) => components.devices.get(name));
  if (cycle !== undefined)
    throw new MeshError(
      "FAILED_PRECONDITION",
      `The rule could trigger itself endlessly: ${cycle.join(" → ")}`,
    );
  const output = spec.enabled ? spec.thermostat?.output : undefined;
  if (output === undefined) return;
  const device = components.devices
    .list()
    .find(
      ({ definedByRule, thermostat }) =>
        definedByRule === undefined && regulatedBy({ thermostat }).includes(output),
    );
  const rival =
    device ??
    others.find(
      ({ enabled, name, thermostat }) => enabled && name !== spec.name && thermostat?.output === output,
    );
  if (rival !== undefined)
    throw new MeshError(
      "FAILED_PRECONDITION",
      `The thermostat ${nameOf(rival)} already controls ${components.devices.get(output)?.renamedTo ?? output}`,
      {
        manual: "reference/rules#thermostat-rules",
      },
    );
}

/**
 * A thermostat or a block makes its output fail safe, which takes a timer on MQTT, and a thermostat's heater needs a pin that
 * starts off. The outputs that the rule had `before` are exempt.
 *
 * @throws MeshError INVALID_ARGUMENT naming each wrong field
 */
export async function checkFailsSafe(
  devices: Pick<DeviceDirectory, "get" | "heatingRefusalOf">,
  spec: RuleSpec,
  before: RuleSpec | undefined,
): Promise<void> {
  const fields = timerProblems(devices, spec, before);
  const heaterOf = (rule?: RuleSpec) =>
    rule?.thermostat?.mode === "heat" ? rule.thermostat.output : undefined;
  const heater = heaterOf(spec);
  const isNewHeater = heater !== undefined && heater !== heaterOf(before);
  const message = isNewHeater ? await devices.heatingRefusalOf(heater) : undefined;
  if (message !== undefined) fields.push({ field: "thermostat.output", message });
  if (fields.length > 0)
    throw new MeshError("INVALID_ARGUMENT", `Invalid rule: ${problemText(fields)}`, { fields });
}

function timerProblems(devices: Pick<Devices, "get">, spec: RuleSpec, before?: RuleSpec): FieldProblem[] {
  const guardedBy = (rule: RuleSpec) => [
    ...(rule.thermostat ? [{ field: "thermostat.output", device: rule.thermostat.output }] : []),
    ...blocksOf(rule).map(({ device }, index) => ({ field: `block[${index}]`, device })),
  ];
  const known = before === undefined ? [] : guardedBy(before).map(({ device }) => device);
  return guardedBy(spec)
    .filter(({ device }) => devices.get(device)?.lacksTimer === true && !known.includes(device))
    .map(({ device, field }) => ({ field, message: timerRefusalOf(device) }));
}

/** @throws MeshError INVALID_ARGUMENT for a rule that cannot run on each node by itself */
export function checkTemplateRule(spec: RuleSpec, own: readonly DeviceInfo[]): void {
  const invalid = (field: string, message: string) => fieldError("Invalid rule", field, message);
  const isOwn = (name: string) => own.some((device) => device.name === name);
  if (spec.node !== undefined) throw invalid("node", "a template's rule runs on each of its nodes");
  if (powerActionsOf(spec).length > 0)
    throw invalid(
      "actions",
      "a restart or shutdown needs your password, so a template cannot have it. Add this rule outside the template",
    );
  const foreign = outputsOf(spec).find((name) => !isOwn(name));
  if (foreign !== undefined) throw invalid("", `it can set only the template's devices, and not ${foreign}`);
  if (!devicesOf(spec).some(isOwn)) throw invalid("", "it must use one of the template's devices");
  const [untimed] = timerProblems({ get: (name) => own.find((device) => device.name === name) }, spec);
  if (untimed !== undefined) throw invalid(untimed.field, untimed.message);
}

function* formProblems(components: Components, spec: RuleSpec): Problems {
  const { actions, node, when } = spec;
  const given = (fields: readonly (keyof RuleSpec)[]) => fields.filter((field) => spec[field] !== undefined);
  const [triggered, standing] = [
    given(["when", "orWhen", "if", "actions"]),
    given(["while", "keep", "block", "alert", "offDelaySeconds"]),
  ];
  if (node !== undefined && !components.nodes.all().includes(node))
    yield { field: "node", message: "must be a member of the mesh" };
  yield* sequenceProblems(components.devices, spec);
  if (spec.kind === "sequence") return;
  yield* conditionFormProblems(conditionOf(spec));
  yield* blockFormProblems(components.devices, spec);
  if (spec.thermostat !== undefined) {
    if (triggered.length + standing.length > 0)
      yield {
        field: "thermostat",
        message: `cannot be combined with ${describeChoices([...triggered, ...standing])}`,
      };
  } else if (standing[0] !== undefined && triggered.length > 0) {
    const advice = "a rule has either when, if and actions, or while with keep, block or alert";
    yield { field: standing[0], message: `cannot be combined with ${describeChoices(triggered)}: ${advice}` };
  } else if (standing.length > 0) {
    yield* standingProblems(components.devices, spec);
  } else {
    if (when === undefined)
      yield { field: "when", message: "is required, unless the rule has while or is a thermostat" };
    else yield* triggerFormProblems(spec, components.eventLog.types());
    if (actions === undefined)
      yield { field: "actions", message: "is required, unless the rule has while or is a thermostat" };
    else if (actions.at(-1)?.type === "wait")
      yield { field: `actions[${actions.length - 1}]`, message: "a wait must be followed by another action" };
  }
}

function* standingProblems(devices: Devices, { alert, block, keep, while: condition }: RuleSpec): Problems {
  if (condition === undefined) yield { field: "while", message: "is required for a standing rule" };
  if (keep === undefined && block === undefined && alert === undefined)
    yield { field: "keep", message: "is required for a standing rule, unless it has a block or an alert" };
  for (const [index, { device }] of (keep ?? []).entries()) {
    if (keep?.findIndex((each) => each.device === device) !== index)
      yield {
        field: `keep[${index}].device`,
        message: `${devices.get(device)?.renamedTo ?? device} appears twice`,
      };
  }
}

/** Mismatches between a rule and its devices. Devices can change after the rule was saved. */
export function* deviceProblems({ devices }: Pick<Components, "devices">, spec: RuleSpec): Problems {
  const { actions = [], keep = [], thermostat } = spec;
  if (thermostat !== undefined) yield* thermostatProblems(devices, thermostat);
  yield* triggerDeviceProblems(devices, spec);
  yield* conditionDeviceProblems(devices, conditionOf(spec));
  yield* blockDeviceProblems(devices, spec);
  yield* stalenessProblems(devices, spec);
  for (const [index, action] of actions.entries()) {
    if (action.type !== "set") continue;
    yield* timingProblems(devices, action, `actions[${index}]`);
    yield* settingProblems(devices, action, `actions[${index}]`, "set");
  }
  for (const [index, entry] of keep.entries())
    yield* settingProblems(devices, entry, `keep[${index}]`, "keep");
}

function* nodeProblems({ devices, nodes }: Components, spec: RuleSpec): Problems {
  const homes = new Set(outputsOf(spec).flatMap((output) => devices.get(output)?.node ?? []));
  if (spec.node === undefined || homes.size === 0 || homes.has(spec.node)) return;
  const choices = describeChoices([...homes].map((home) => nodes.nameOf(home)));
  yield { field: "node", message: `must be a node of its outputs (${choices}), or be left out` };
}

function* powerProblems({ nodes: mesh }: Components, { actions = [], kind }: RuleSpec): Problems {
  let isAtSameTime = false;
  for (const [index, action] of actions.entries()) {
    if (action.type === "wait") isAtSameTime = false;
    if (!isPowerAction(action)) continue;
    const field = `actions[${index}]`;
    const { all = false, nodes } = action;
    const stranger = nodes?.find((node) => !mesh.all().includes(node));
    if (kind === "sequence")
      yield { field, message: "a sequence cannot restart or shut down nodes; use a rule" };
    else if (all === (nodes !== undefined))
      yield { field: `${field}.nodes`, message: "give either nodes or all" };
    else if (stranger !== undefined)
      yield { field: `${field}.nodes`, message: `${mesh.nameOf(stranger)} is not a member of the mesh` };
    else if (isAtSameTime)
      yield {
        field,
        message:
          "follows another restart or shutdown; list all nodes in one action, or put a wait between them",
      };
    isAtSameTime = true;
  }
}

/** Names an output of a node's share that is now on another node. */
export function movedOutput(
  { devices, nodes }: Pick<Components, "devices" | "nodes">,
  share: RuleSpec,
  node: NodeId,
): string | undefined {
  for (const output of outputsOf(share)) {
    const { node: home = node, renamedTo: name = output } = devices.get(output) ?? {};
    if (home !== node) return `${name} is on ${nodes.nameOf(home)}, not on ${nodes.nameOf(node)}`;
  }
  return undefined;
}

/** A reading that goes stale before the next one is due would switch the outputs back and forth. */
function* stalenessProblems(devices: Devices, spec: RuleSpec): Problems {
  if (spec.staleAfterSeconds === undefined) return;
  for (const input of inputsOf(spec)) {
    const { intervalSeconds = 0, kind, renamedTo: name = input } = devices.get(input) ?? {};
    if (kind !== "sensor" || spec.staleAfterSeconds > intervalSeconds) continue;
    const message = `readings must stay fresh for longer than the ${intervalSeconds} s between two readings of ${name}`;
    yield { field: "staleAfterSeconds", message };
  }
}

function* thermostatProblems(devices: Devices, thermostat: ThermostatSpec): Problems {
  const { channel, output, sensor } = thermostat;
  yield* withDevice(devices, sensor, "thermostat.sensor", (info) =>
    info.kind === "sensor" ? undefined : `must be a sensor, but ${nameOf(info)} is a ${info.kind}`,
  );
  yield* channelProblems(devices.get(sensor), channel, "thermostat.channel");
  yield* rangeProblems(devices.get(sensor), thermostat);
  yield* withDevice(devices, output, "thermostat.output", ({ kind, momentary }) =>
    kind === "switch" && momentary !== true ? undefined : "must be a switch that is not momentary",
  );
}

/** The sensor has to reach both ends of the band, or the output would never go off, or never on. */
function* rangeProblems(sensor: DeviceInfo | undefined, spec: ThermostatSpec): Problems {
  const channel = channelOf(sensor, spec.channel, "thermostat");
  if (sensor?.kind !== "sensor" || channel?.min === undefined || channel.max === undefined) return;
  const { hysteresis, target } = spec;
  const { max, min } = channel;
  const range = `${nameOf(sensor)} measures from ${describeQuantity(min, channel)} to ${describeQuantity(max, channel)}`;
  if (target <= min || target >= max)
    yield { field: "thermostat.target", message: `${target} is out of range: ${range}` };
  else if (target - hysteresis / 2 < min || target + hysteresis / 2 > max)
    yield {
      field: "thermostat.hysteresis",
      message: `a band of ${hysteresis} around ${target} is out of range: ${range}`,
    };
}

/** @param form a standing rule keeps a state, which rules out commands such as `toggle` */
function* settingProblems(
  devices: Devices,
  { device: name, value }: Omit<ActionOf<"set">, "type">,
  field: string,
  form: "set" | "keep",
): Problems {
  yield* withDevice(devices, name, `${field}.device`, (info) => {
    if (commandsOf(info) === undefined) return `must be an output, but ${nameOf(info)} is a ${info.kind}`;
    if (form === "keep" && info.kind === "sequence")
      return `${name} is a sequence, so it cannot be kept; start it with when and actions`;
    return form === "keep" && info.momentary === true
      ? `${nameOf(info)} is momentary, so it cannot be kept`
      : undefined;
  });
  const device = devices.get(name);
  const thermostat = device?.thermostat;
  if (value === "auto" && thermostat?.hasSchedule === false)
    yield {
      field: `${field}.value`,
      message: `cannot be auto, because ${device?.renamedTo ?? name} has no schedule`,
    };
  const commands = device && commandsOf(device);
  const channel = device?.channels[0];
  if (commands === undefined || channel === undefined) return;
  if (form === "keep" && device?.kind === "sequence") return;
  const words: readonly string[] = form === "set" ? commands.words : commands.keptWords;
  const isBinary = channel.type === "binary" || device?.cover?.canPosition === false;
  const { min = -Infinity, max = Infinity } = channel;
  const choices = describeChoices(isBinary ? words : [...words, "a number", "a formula"]);
  const wrong = { field: `${field}.value`, message: `must be ${choices}` };
  if (typeof value === "number") {
    // A thermostat's limits are for people, and do not stop a standing rule from saving energy.
    const isSetback =
      form === "keep" &&
      thermostat?.cooler === undefined &&
      thermostat?.mode === (value < min ? "heat" : "cool");
    if (isBinary && value !== 0 && value !== (channel.max ?? 1)) yield wrong;
    else if ((value < min || value > max) && !isSetback)
      yield { ...wrong, message: `must be from ${min} to ${max}` };
  } else if (isBinary || isCommandWord(value)) {
    if (!words.includes(value)) yield wrong;
  } else if (isDeviceName(value) && devices.get(value) === undefined) {
    yield { ...wrong, message: `must be ${choices}, but there is no device named ${value}` };
  } else if (isDeviceName(value)) {
    yield* numberProblems(devices, value, channel.unit, wrong.field);
  }
}
