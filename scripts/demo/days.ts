// The made-up past of the sample house. Times of day are in this machine's zone, which is also the mesh's.
import type { Actor, DeviceState } from "../../packages/core/device-model/src/index.ts";
import { simulatedValue } from "../../packages/features/sensors/src/simulated/simulated-driver.ts";
import { FIRST_USER } from "../mesh-setup.ts";
import {
  HALL_LIGHT_SECONDS,
  heatingSchedule,
  KWH_PER_PULSE,
  METER_START_KWH,
  SHUTTER_TRAVEL_SECONDS,
  STAIR_LIGHT_DELAY_SECONDS,
} from "./home.ts";

/** In Unix time in ms. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface PastState {
  readonly atMs: number;
  readonly state: DeviceState;
}

/** A time of day, and for how many seconds something lasts. */
type Routine = readonly (readonly [at: string, seconds: number])[];

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const STEP_MS = 2 * MINUTE_MS;

const DOOR: Routine = [
  ["07:42", 25],
  ["08:15", 12],
  ["12:31", 48],
  ["16:54", 95],
  ["18:07", 18],
  ["21:36", 40],
];
const STAIRS: Routine = [
  ["02:48", 20],
  ["06:41", 35],
  ["07:20", 50],
  ["08:09", 25],
  ["17:02", 40],
  ["19:45", 30],
  ["22:24", 70],
];
const LAMP: Routine = [
  ["06:50", 2_700],
  ["18:20", 14_400],
];
const SPRINKLER: Routine = [
  ["07:05", 600],
  ["19:10", 600],
];
const SHUTTER = { opens: "07:10", closes: "21:15" };

/** What the house draws all the time. */
export const BASE_WATTS = 360;
/** A kettle, a washing machine and an oven. */
const APPLIANCES: readonly (readonly [watts: number, Routine])[] = [
  [
    1_900,
    [
      ["06:56", 240],
      ["16:10", 240],
    ],
  ],
  [900, [["10:20", 5_400]]],
  [
    2_200,
    [
      ["12:40", 1_200],
      ["18:30", 2_880],
    ],
  ],
];

const ROOM = { sensor: "i2c-1:0x77", warmsPerHour: 1.6, coolsPerHour: 0.6, halfBand: 0.5 };
const GREENHOUSE_SENSOR = "GPIO25";
/** The room's temperature takes this long to reach what its simulated sensor reads, so that the chart has no step. */
const BLEND_MS = 3 * HOUR_MS;

const person: Actor = { type: "user", name: FIRST_USER };
const rule = (name: string): Actor => ({ type: "rule", name });

/** @returns the states of each sample device by its name, oldest first */
export function pastOfHouse(span: Span): Readonly<Record<string, readonly PastState[]>> {
  const hallLight: Routine = DOOR.map(([at]) => [at, HALL_LIGHT_SECONDS]);
  const stairLight: Routine = STAIRS.map(([at, seconds]) => [at, seconds + STAIR_LIGHT_DELAY_SECONDS]);
  const states: Record<string, PastState[]> = {
    "front-door": switched(span, DOOR, { closed: 1 }, { closed: 0 }),
    "hall-light": switched(span, hallLight, { on: 0 }, { on: 1 }, rule("welcome-home")),
    "stair-motion": switched(span, STAIRS, { closed: 0 }, { closed: 1 }),
    "stair-lamp": switched(span, stairLight, { on: 0 }, { on: 1 }, rule("light-the-stairs")),
    "floor-lamp": switched(span, LAMP, { level: 0 }, { level: 60 }, person),
    "on-holiday": [ok(span.fromMs, { on: 0 })],
    "room-shutter": shutter(span),
    "house-meter": meter(span),
    ...heating(span),
    sprinkler: switched(span, SPRINKLER, { on: 0 }, { on: 1 }, person),
    "roof-vent": [ok(span.fromMs, { angle: 30 })],
    "greenhouse-air": stepsOf(span).map((atMs) =>
      ok(atMs, readings(atMs, GREENHOUSE_SENSOR, ["temperature", "humidity"])),
    ),
  };
  return Object.fromEntries(
    Object.entries(states).map(([name, all]) => [name, all.filter(({ atMs }) => atMs < span.toMs)]),
  );
}

function ok(atMs: number, values: DeviceState["values"], more: Partial<DeviceState> = {}): PastState {
  return { atMs, state: { status: "ok", values, ...more } };
}

function stepsOf({ fromMs, toMs }: Span): number[] {
  return Array.from({ length: Math.ceil((toMs - fromMs) / STEP_MS) }, (_, index) => fromMs + index * STEP_MS);
}

/** A time of day such as `07:30`, on the first and the last day of the span. */
function timesOf({ fromMs, toMs }: Span, at: string): number[] {
  const [hours = 0, minutes = 0] = at.split(":").map(Number);
  return [fromMs, toMs].map((dayMs) => new Date(dayMs).setHours(hours, minutes, 0, 0));
}

function spansOf(span: Span, routine: Routine): Span[] {
  return routine
    .flatMap(([at, seconds]) =>
      timesOf(span, at).map((fromMs) => ({ fromMs, toMs: fromMs + seconds * 1_000 })),
    )
    .sort((one, other) => one.fromMs - other.fromMs);
}

function readings(atMs: number, location: string, channels: readonly string[]): Record<string, number> {
  return Object.fromEntries(channels.map((name) => [name, simulatedValue(atMs, location, name)]));
}

function switched(
  span: Span,
  routine: Routine,
  idle: DeviceState["values"],
  active: DeviceState["values"],
  changedBy?: Actor,
): PastState[] {
  const cause = changedBy && { changedBy };
  const changes = spansOf(span, routine).flatMap(({ fromMs, toMs }) => [
    ok(fromMs, active, cause),
    ok(toMs, idle, cause),
  ]);
  return [ok(span.fromMs, idle), ...changes];
}

function shutter(span: Span): PastState[] {
  const stopped = { cover: { motion: "stopped" } } as const;
  const runs = (at: string, motion: "opening" | "closing", position: number) =>
    timesOf(span, at).flatMap((atMs) => [
      ok(atMs, { position: 100 - position }, { cover: { motion }, changedBy: person }),
      ok(atMs + SHUTTER_TRAVEL_SECONDS * 1_000, { position }, stopped),
    ]);
  const moves = [...runs(SHUTTER.opens, "opening", 100), ...runs(SHUTTER.closes, "closing", 0)];
  return [ok(span.fromMs, { position: 0 }, stopped), ...moves.sort((one, other) => one.atMs - other.atMs)];
}

function meter(span: Span): PastState[] {
  const uses = APPLIANCES.flatMap(([watts, routine]) =>
    spansOf(span, routine).map((use) => ({ ...use, watts })),
  );
  let kilowattHours = 0;
  return stepsOf(span).map((atMs) => {
    const running = uses.filter(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs);
    const power = running.reduce((sum, { watts }) => sum + watts, BASE_WATTS);
    const count = METER_START_KWH + Math.round(kilowattHours / KWH_PER_PULSE) * KWH_PER_PULSE;
    kilowattHours += (power / 1_000) * (STEP_MS / HOUR_MS);
    return ok(atMs, { count, power });
  });
}

/** A room that warms up while its radiator is on, and a thermostat that follows its schedule. */
function heating(span: Span): Record<string, PastState[]> {
  const points = heatingSchedule
    .flatMap(({ at, target }) => timesOf(span, at).map((atMs) => ({ atMs, target })))
    .sort((one, other) => one.atMs - other.atMs);
  const bySchedule: Actor = { type: "timer", name: "schedule" };
  const byThermostat: Actor = { ...rule("room-heating"), isThermostat: true };
  const [sensor, radiator, thermostat]: [PastState[], PastState[], PastState[]] = [[], [], []];
  let modelled = 19.5;
  let isOn = false;
  for (const atMs of stepsOf(span)) {
    // Before the first switch point, the last one of the day before still holds.
    const target = (points.findLast((point) => point.atMs <= atMs) ?? points.at(-1))?.target ?? 0;
    const blend = Math.max(0, 1 - (span.toMs - atMs) / BLEND_MS);
    const temperature = modelled + blend * (simulatedValue(span.toMs, ROOM.sensor, "temperature") - modelled);
    if (Math.abs(temperature - target) > ROOM.halfBand) isOn = temperature < target;
    modelled += (isOn ? ROOM.warmsPerHour : -ROOM.coolsPerHour) * (STEP_MS / HOUR_MS);
    sensor.push(ok(atMs, { temperature, ...readings(atMs, ROOM.sensor, ["humidity", "pressure"]) }));
    radiator.push(ok(atMs, { on: Number(isOn) }, { changedBy: byThermostat }));
    const status = { mode: "auto", activity: isOn ? "heating" : "idle" } as const;
    thermostat.push(
      ok(atMs, { target, temperature, active: Number(isOn) }, { thermostat: status, changedBy: bySchedule }),
    );
  }
  return { "room-climate": sensor, "room-radiator": radiator, "room-heating": thermostat };
}
