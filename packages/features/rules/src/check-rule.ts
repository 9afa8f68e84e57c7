// The checks of a rule that its schema cannot make.
import type { DeviceDirectory, DeviceInfo } from "@pi-controller/device-model";
import { didYouMean, isTimeZone } from "@pi-controller/runtime";
import { type FieldProblem, MeshError, type NodeId, problemText } from "@pi-controller/schema";
import {
  type ActionOf,
  inputOf,
  outputsOf,
  type RuleSpec,
  type ThermostatSpec,
  type Trigger,
} from "./contract/index.ts";
import { findCycle } from "./cycles.ts";
import { channelOf, describeQuantity } from "./describe.ts";
import type { RulesComponents } from "./ports.ts";

export { rightsOf } from "./rights.ts";

type Devices = Pick<DeviceDirectory, "get">;
type Problems = Generator<FieldProblem, void>;

/** Narrow, so that a file of rules can be checked without a peer. */
interface Components {
  readonly devices: Devices;
  readonly eventLog: Pick<RulesComponents["eventLog"], "types">;
  readonly nodes: Pick<RulesComponents["nodes"], "all" | "nameOf">;
}

/**
 * @param node the node that would run it
 * @param others all rules of the mesh
 * @throws MeshError INVALID_ARGUMENT naming each wrong field; FAILED_PRECONDITION for a conflict with other rules
 */
export function checkRule(
  components: Components,
  spec: RuleSpec,
  node: NodeId,
  others: readonly RuleSpec[],
): void {
  const fields = [...formProblems(components, spec), ...deviceProblems(components, spec, node)];
  if (fields.length > 0)
    throw new MeshError("INVALID_ARGUMENT", `Invalid rule: ${problemText(fields)}`, { fields });
  const cycle = findCycle(spec, others);
  if (cycle !== undefined)
    throw new MeshError(
      "FAILED_PRECONDITION",
      `The rule could trigger itself endlessly: ${cycle.join(" → ")}`,
    );
  const output = spec.enabled ? spec.thermostat?.output : undefined;
  if (output === undefined) return;
  const rival = others.find(
    ({ enabled, name, thermostat }) => enabled && name !== spec.name && thermostat?.output === output,
  );
  if (rival !== undefined)
    throw new MeshError("FAILED_PRECONDITION", `The thermostat ${rival.name} already controls ${output}`, {
      manual: "guides/rules#thermostats",
    });
}

function* formProblems(components: Components, { actions, node, thermostat, when }: RuleSpec): Problems {
  if (node !== undefined && !components.nodes.all().includes(node))
    yield { field: "node", message: "must be a member of the mesh" };
  if (thermostat !== undefined) {
    if (when !== undefined || actions !== undefined)
      yield { field: "thermostat", message: "cannot be combined with when or actions" };
    return;
  }
  if (when === undefined) yield { field: "when", message: "is required, unless the rule is a thermostat" };
  else yield* triggerProblems(components, when);
  if (actions === undefined)
    yield { field: "actions", message: "is required, unless the rule is a thermostat" };
}

function* triggerProblems({ eventLog }: Components, when: Trigger): Problems {
  if (when.type === "reading" && (when.above === undefined) === (when.below === undefined))
    yield { field: "when.above", message: "give either above or below" };
  if (when.type === "change" && when.forSeconds !== undefined && when.to === undefined)
    yield { field: "when.to", message: "is required with forSeconds" };
  if (when.type === "time" && !isTimeZone(when.timeZone))
    yield { field: "when.timeZone", message: "must be an IANA time zone such as Europe/Berlin" };
  if (when.type !== "event") return;
  if (!eventLog.types().includes(when.event))
    yield {
      field: "when.event",
      message: `is not a known event type.${didYouMean(when.event, eventLog.types())}`,
    };
  if (when.job !== undefined && !when.event.startsWith("jobs."))
    yield { field: "when.job", message: "applies only to events about jobs" };
}

/** Mismatches between a rule and its devices. Devices can change after the rule was saved. */
export function* deviceProblems(
  { devices, nodes }: Pick<Components, "devices" | "nodes">,
  spec: RuleSpec,
  node: NodeId,
): Problems {
  const { actions = [], thermostat, when } = spec;
  if (thermostat !== undefined) yield* thermostatProblems(devices, thermostat);
  if (when?.type === "change") yield* withDevice(devices, when.device, "when.device", changeProblem);
  if (when?.type === "reading") {
    yield* withDevice(devices, when.device, "when.device");
    yield* channelProblems(devices.get(when.device), when.channel, "when.channel");
  }
  yield* stalenessProblems(devices, spec);
  for (const [index, action] of actions.entries()) {
    if (action.type === "set") yield* setProblems(devices, action, `actions[${index}]`);
  }
  for (const output of outputsOf(spec)) {
    const home = devices.get(output)?.node ?? node;
    if (home === node) continue;
    const message = `${output} is on ${nodes.nameOf(home)}, but the rule runs on ${nodes.nameOf(node)} and can only set devices there`;
    yield { field: spec.node === node ? "node" : thermostat ? "thermostat.output" : "actions", message };
  }
}

/** A reading that goes stale before the next one is due would switch the outputs back and forth. */
function* stalenessProblems(devices: Devices, spec: RuleSpec): Problems {
  const { intervalSeconds = 0, kind, name } = devices.get(inputOf(spec) ?? "") ?? {};
  if (kind !== "sensor" || (spec.staleAfterSeconds ?? Number.POSITIVE_INFINITY) > intervalSeconds) return;
  const message = `readings must stay fresh for longer than the ${intervalSeconds} s between two readings of ${name}`;
  yield { field: "staleAfterSeconds", message };
}

function changeProblem({ kind, name }: DeviceInfo): string | undefined {
  return kind === "sensor" ? `${name} is a sensor, which needs a trigger of the type reading` : undefined;
}

function* thermostatProblems(devices: Devices, thermostat: ThermostatSpec): Problems {
  const { channel, output, sensor } = thermostat;
  yield* withDevice(devices, sensor, "thermostat.sensor", ({ kind }) =>
    kind === "sensor" ? undefined : `must be a sensor, but ${sensor} is a ${kind}`,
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
  const range = `${sensor.name} measures from ${describeQuantity(min, channel)} to ${describeQuantity(max, channel)}`;
  if (target <= min || target >= max)
    yield { field: "thermostat.target", message: `${target} is out of range: ${range}` };
  else if (target - hysteresis / 2 < min || target + hysteresis / 2 > max)
    yield {
      field: "thermostat.hysteresis",
      message: `a band of ${hysteresis} around ${target} is out of range: ${range}`,
    };
}

function* setProblems(
  devices: Devices,
  { device, forSeconds, value }: ActionOf<"set">,
  field: string,
): Problems {
  yield* withDevice(devices, device, `${field}.device`, ({ kind }) =>
    ["switch", "dimmer", "servo"].includes(kind)
      ? undefined
      : `must be an output, but ${device} is a ${kind}`,
  );
  if (forSeconds !== undefined && value === "off")
    yield { field: `${field}.forSeconds`, message: "cannot be combined with off" };
  const channel = devices.get(device)?.channels[0];
  if (typeof value !== "number" || channel === undefined) return;
  const { min = 0, max = 1 } = channel;
  if (channel.type === "binary" && value !== 0 && value !== 1)
    yield { field: `${field}.value`, message: "must be on, off or toggle" };
  else if (value < min || value > max)
    yield { field: `${field}.value`, message: `must be from ${min} to ${max}` };
}

function* channelProblems(
  device: DeviceInfo | undefined,
  channel: string | undefined,
  field: string,
): Problems {
  const names = device?.channels.map(({ name }) => name);
  if (channel !== undefined && names?.includes(channel) === false)
    yield { field, message: `must be one of ${names.join(", ")}` };
}

function* withDevice(
  devices: Devices,
  name: string,
  field: string,
  check?: (device: DeviceInfo) => string | undefined,
): Problems {
  const device = devices.get(name);
  const message = device === undefined ? `there is no device named ${name}` : check?.(device);
  if (message !== undefined) yield { field, message };
}
