import {
  type Channel,
  channelOf,
  type DeviceInfo,
  describeQuantity,
  followsSun,
  MAX_SUN_OFFSET_MINUTES,
  nameOf,
  parseDayTime,
  type RegulatorSettings,
  regulatedBy,
} from "@pi-controller/device-model";
import { MeshError, standardUnit } from "@pi-controller/schema";
import {
  type DeviceSettings,
  type SwitchPoint,
  scheduleDays,
  settingDefaults,
  sidesOf,
} from "../contract/index.ts";
import { BINARY, type DevicePlan, invalid, type Kind, NO_RESOURCE, type Surroundings } from "./kind.ts";

/** The default limits of the target, if the configured targets lie within them. */
const USUAL_LIMITS: Readonly<Record<string, readonly [number, number]>> = {
  "°C": [5, 30],
  "°F": [41, 86],
  "%": [0, 100],
};
/** Otherwise, as for a freezer or a sauna, the limits are this far from the configured targets. */
const LIMIT_MARGIN = 10;
const POWER: Channel = { name: "power", type: "gauge", unit: "%", decimals: 0, min: 0, max: 100 };

/** Begins the warning of a thermostat whose reading does not follow its output. */
export const NO_EFFECT = "Its output has no effect";

export const thermostatKind: Kind = {
  plan(settings, surroundings) {
    if (targetsOf(settings).length === 0)
      throw invalid("target", "is required, unless there is a schedule with a target");
    if (settings.minRise !== undefined && settings.riseWithinSeconds === undefined)
      throw invalid("minRise", "applies only together with riseWithinSeconds");
    checkSchedule(settings.schedule ?? []);
    const measured = checkSensor(settings, surroundings);
    checkSides(settings);
    for (const field of ["output", "heat", "cool"] as const)
      if (settings[field] !== undefined) checkOutput(field, settings, surroundings);
    checkPid(settings);
    checkTargets(settings, measured, nameOf(deviceIn("sensor", settings, surroundings)));
    return thermostatPlan(settings, measured);
  },
};

/** The settings of a thermostat's first output. A second one differs only in `output` and `mode`. */
export function regulatorSettingsOf(settings: DeviceSettings): RegulatorSettings {
  const defaults = settingDefaults.thermostat;
  const [side] = sidesOf(settings);
  const halfBand = halfDeadBandOf(settings);
  const pulseSeconds = (settings.pid?.cycleSeconds ?? Infinity) / 10;
  return {
    sensor: settings.sensor ?? "",
    channel: settings.channel,
    output: side?.output ?? "",
    mode: side?.mode ?? defaults.mode,
    hysteresis: settings.hysteresis ?? halfBand ?? defaults.hysteresis,
    minOnSeconds: settings.minOnSeconds ?? Math.min(defaults.minOnSeconds, pulseSeconds),
    minOffSeconds: settings.minOffSeconds ?? Math.min(defaults.minOffSeconds, pulseSeconds),
    overrideSeconds: settings.overrideSeconds ?? defaults.overrideSeconds,
    onStale: settings.onStale ?? defaults.onStale,
    staleAfterSeconds: settings.staleAfterSeconds ?? undefined,
  };
}

/** Undefined unless the thermostat both heats and cools. */
export function halfDeadBandOf({
  cool,
  deadBand = settingDefaults.thermostat.deadBand,
  heat,
}: DeviceSettings): number | undefined {
  return heat === undefined || cool === undefined ? undefined : deadBand / 2;
}

/** The plan for valid settings. @param measured the sensor's channel, if it is known */
export function thermostatPlan(settings: DeviceSettings, measured: Channel | undefined): DevicePlan {
  const { decimals = 1, unit = "" } = measured ?? {};
  const targets = targetsOf(settings).map(({ target }) => target);
  const [lowest, highest] = [Math.min(...targets), Math.max(...targets)];
  const usual = USUAL_LIMITS[standardUnit(unit)];
  const [low, high] =
    usual !== undefined && usual[0] <= lowest && highest <= usual[1]
      ? usual
      : [lowest - LIMIT_MARGIN, highest + LIMIT_MARGIN];
  const reachable = reachableTargets(settings, measured);
  const { min = Math.max(low, reachable.min), max = Math.min(high, reachable.max) } = settings;
  const channels: Channel[] = [
    { name: "target", type: "gauge", unit, decimals: Math.max(1, decimals), min, max },
    { name: "temperature", type: "gauge", unit, decimals },
    { name: "active", ...BINARY },
    ...(settings.pid === undefined ? [] : [POWER]),
  ];
  return { settings, channels, resource: NO_RESOURCE };
}

/** The sensor has to reach both ends of the band, or the output would never go off, or never on. */
export function reachableTargets(
  settings: DeviceSettings,
  measured: Channel | undefined,
): { readonly min: number; readonly max: number } {
  const { max = Infinity, min = -Infinity } = measured ?? {};
  const half = halfDeadBandOf(settings) ?? regulatorSettingsOf(settings).hysteresis / 2;
  return { min: min + half, max: max - half };
}

export function canBeRegulated({ kind, momentary }: DeviceInfo): boolean {
  return kind === "dimmer" || (kind === "switch" && momentary !== true);
}

/** Every configured target, with its field. */
export function targetsOf({ schedule = [], target }: DeviceSettings): { field: string; target: number }[] {
  const scheduled = schedule.flatMap((point, index) =>
    point.target === "off" ? [] : { field: `schedule[${index}].target`, target: point.target },
  );
  return target === undefined ? scheduled : [{ field: "target", target }, ...scheduled];
}

function checkSchedule(schedule: readonly SwitchPoint[]): void {
  const taken = new Set<string>();
  for (const [index, { at, days = scheduleDays }] of schedule.entries()) {
    if (followsSun(at) && Math.abs(parseDayTime(at).minutes) > MAX_SUN_OFFSET_MINUTES)
      throw invalid(
        `schedule[${index}].at`,
        `must be within ${MAX_SUN_OFFSET_MINUTES / 60} hours of ${parseDayTime(at).from}`,
      );
    for (const day of new Set(days)) {
      if (taken.has(`${day} ${at}`))
        throw invalid(`schedule[${index}].at`, `there is already a target for ${day} at ${at}`);
      taken.add(`${day} ${at}`);
    }
  }
}

function checkSensor(settings: DeviceSettings, surroundings: Surroundings): Channel {
  const sensor = deviceIn("sensor", settings, surroundings);
  const { channels, intervalSeconds = 0, kind } = sensor;
  const name = nameOf(sensor);
  if (kind !== "sensor") throw invalid("sensor", `must be a sensor, but ${name} is a ${kind}`);
  const measured = channelOf(sensor, settings.channel, "thermostat");
  if (measured === undefined)
    throw invalid("channel", `must be one of ${channels.map((each) => each.name).join(", ")}`);
  if (measured.type === "binary")
    throw invalid("channel", `must be a number, but ${measured.name} has only two states`);
  if (settings.staleAfterSeconds === null)
    throw invalid("staleAfterSeconds", "must be a time for a thermostat");
  if ((settings.staleAfterSeconds ?? Infinity) <= intervalSeconds)
    throw invalid(
      "staleAfterSeconds",
      `must be more than the ${intervalSeconds} s between two readings of ${name}`,
    );
  return measured;
}

function checkSides(settings: DeviceSettings): void {
  const { cool, deadBand, heat, hysteresis = 0, onStale } = settings;
  if (sidesOf(settings).length === 0)
    throw invalid("heat", "is required for a thermostat, unless it has cool");
  for (const field of ["output", "mode"] as const)
    if (settings[field] !== undefined && (heat ?? cool) !== undefined)
      throw invalid(field, "cannot be combined with heat or cool");
  const halfBand = halfDeadBandOf(settings);
  if (halfBand === undefined) {
    if (deadBand !== undefined)
      throw invalid("deadBand", "needs both heat and cool; use hysteresis for one output");
    return;
  }
  if (heat === cool) throw invalid("cool", "must differ from heat");
  if (hysteresis >= 2 * halfBand)
    throw invalid(
      "hysteresis",
      `must be less than the dead band, ${2 * halfBand}, or heating would start the cooling`,
    );
  if (onStale === "on") throw invalid("onStale", "cannot be on, because it would heat and cool at once");
}

function checkPid(settings: DeviceSettings): void {
  if (settings.pid === undefined) return;
  const { cycleSeconds = settingDefaults.thermostat.cycleSeconds } = settings.pid;
  const { minOffSeconds, minOnSeconds, onStale } = regulatorSettingsOf(settings);
  if (settings.hysteresis !== undefined) throw invalid("hysteresis", "cannot be combined with pid");
  if (onStale === "keep")
    throw invalid("onStale", "cannot be keep with pid, because a short pulse could then last for ever");
  if (minOnSeconds + minOffSeconds > cycleSeconds)
    throw invalid(
      "pid.cycleSeconds",
      `must be at least the shortest times on and off together, ${minOnSeconds + minOffSeconds} s`,
    );
}

function checkOutput(
  field: "cool" | "heat" | "output",
  settings: DeviceSettings,
  surroundings: Surroundings,
): void {
  const { devices, self } = surroundings;
  const output = deviceIn(field, settings, surroundings);
  if (!canBeRegulated(output)) throw invalid(field, "must be a switch that is not momentary, or a dimmer");
  if (output.node !== self.node)
    throw invalid("node", `must be the node of the thermostat's output, ${nameOf(output)}`);
  const rival = devices().find(
    ({ name, node, thermostat }) =>
      name !== self.name && node === self.node && regulatedBy({ thermostat }).includes(output.name),
  );
  if (rival === undefined) return;
  const message = `The thermostat ${rival.definedByRule ?? nameOf(rival)} already controls ${nameOf(output)}`;
  throw new MeshError("FAILED_PRECONDITION", message, { fields: [{ field, message }] });
}

function checkTargets(settings: DeviceSettings, measured: Channel, sensorName: string): void {
  const { max, min } = settings;
  if (min !== undefined && max !== undefined && min >= max)
    throw invalid("max", `must be more than min, ${min}`);
  const reachable = reachableTargets(settings, measured);
  const limits = [
    { field: "min", target: min },
    { field: "max", target: max },
  ];
  for (const { field, target } of [...limits, ...targetsOf(settings)]) {
    if (target === undefined) continue;
    if (target < reachable.min || target > reachable.max) {
      const [from, to] = [measured.min, measured.max].map((end) => describeQuantity(end ?? 0, measured));
      throw invalid(
        field,
        `the band around ${target} is out of range: ${sensorName} measures from ${from} to ${to}`,
      );
    }
    if (min !== undefined && target < min) throw invalid(field, `must be at least min, ${min}`);
    if (max !== undefined && target > max) throw invalid(field, `must be at most max, ${max}`);
  }
}

function deviceIn(
  field: "cool" | "heat" | "output" | "sensor",
  settings: DeviceSettings,
  { devices, self }: Surroundings,
): DeviceInfo {
  const name = settings[field];
  if (name === undefined) throw invalid(field, "is required for a thermostat");
  if (name === self.name) throw invalid(field, "must not be the thermostat itself");
  const device = devices().find((each) => each.name === name);
  if (device === undefined) throw invalid(field, `there is no device named ${name}`, "UNKNOWN_NAME");
  return device;
}
