import { channelOf, type DeviceDirectory, type ThermostatRule } from "@pi-controller/device-model";
import { standardUnit } from "@pi-controller/schema";
import { sidesOf } from "../../contract/index.ts";
import { canBeRegulated, reachableTargets, regulatorSettingsOf, targetsOf } from "../../kinds/thermostat.ts";
import type { DeviceRecord } from "../../records.ts";

type Devices = Pick<DeviceDirectory, "get" | "nameOf">;

/** A change of other devices that keeps a thermostat from working. */
export interface Fault {
  readonly problem: string;
  /** Whether it has to stop regulating. Without its sensor it does not: `onStale` applies. */
  readonly suspends: boolean;
}

const ADVICE = "Check the thermostat's targets, and save it again";

/** @param node the thermostat's own */
export function faultOf(devices: Devices, record: DeviceRecord, node: string): Fault | undefined {
  const [problem = sensorProblem(devices, record)] = sidesOf(record.settings).flatMap(
    ({ output }) => outputProblem(devices, output, node) ?? [],
  );
  if (problem !== undefined) return { problem, suspends: true };
  const { sensor } = regulatorSettingsOf(record.settings);
  return devices.get(sensor) === undefined
    ? { problem: `Its sensor, ${devices.nameOf(sensor)}, no longer exists`, suspends: false }
    : undefined;
}

function outputProblem(devices: Devices, id: string, node: string): string | undefined {
  const [output, name] = [devices.get(id), devices.nameOf(id)];
  if (output?.node !== node) return `Its output, ${name}, is no longer on its node`;
  return canBeRegulated(output) ? undefined : `Its output, ${name}, is no longer a plain switch or a dimmer`;
}

function sensorProblem(devices: Devices, { channels, settings }: DeviceRecord): string | undefined {
  const { channel, sensor: id } = regulatorSettingsOf(settings);
  const [sensor, name] = [devices.get(id), devices.nameOf(id)];
  if (sensor === undefined) return undefined;
  const measured = sensor.kind === "sensor" ? channelOf(sensor, channel, "thermostat") : undefined;
  if (measured === undefined) return `${name} no longer measures ${channel ?? "anything"}`;
  const unit = channels[0]?.unit ?? "";
  if (standardUnit(measured.unit) !== standardUnit(unit))
    return `The unit of ${name} has changed from “${unit}” to “${measured.unit}”. ${ADVICE}`;
  // A target that the sensor can no longer reach would keep a heater on for ever.
  const { max, min } = reachableTargets(settings, measured);
  const targets = targetsOf(settings).map(({ target }) => target);
  return targets.every((target) => target >= min && target <= max)
    ? undefined
    : `${name} can no longer measure all targets. ${ADVICE}`;
}

/** A thermostat rule on the same output. Saving refuses that, but a stored rule may be older than the check. The rule then wins. */
export function rivalRuleOf(
  rules: readonly ThermostatRule[],
  { settings }: DeviceRecord,
): string | undefined {
  const outputs = sidesOf(settings).map(({ output }) => output);
  return rules.find((rule) => outputs.includes(rule.settings.output))?.name;
}
