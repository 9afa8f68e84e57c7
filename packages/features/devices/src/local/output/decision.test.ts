import { expect, it } from "vitest";
import {
  type Command,
  decide,
  type Facts,
  type InterlockFacts,
  isCutOff,
  type Thermostat,
  usedBeforePause,
} from "./decision.ts";

const by = { type: "user", name: "ann" } as const;
const on = { position: { value: 1, onSinceMs: 1_000 } };
const stop = { safety: { value: 0, by, source: "stop", text: "stopped" } } as const;
const command = (given: Partial<Command> = {}) => ({
  command: {
    value: 1,
    by,
    givenAtMs: 0,
    forMs: Infinity,
    canResume: false,
    isApplied: true,
    sinceMs: 1_000,
    ...given,
  },
});
const thermostat = (given: Partial<Thermostat>): Partial<Facts> => ({
  thermostat: {
    type: "thermostat",
    rule: "frost",
    value: "on",
    minOnSeconds: 0,
    minOffSeconds: 0,
    overrideSeconds: 60,
    ...given,
  },
});
const interlock = (given: Partial<InterlockFacts>) => ({
  interlock: { commanded: undefined, energized: undefined, deadUntilMs: 0, isAlone: false, ...given },
});
const standing = (value: number) => ({ standing: { rule: "dusk", value } });
const block = (state: "holds" | "starting" | "unknown") =>
  ({ lockout: { source: "block", state, by, text: "blocked", position: undefined } }) as const;

function factsOf(parts: readonly Partial<Facts>[]): Facts {
  const rest = { value: 0, by, source: "default", text: "resting" };
  return Object.assign(
    {
      nowMs: 10_000,
      position: { value: 0, onSinceMs: 0 },
      switchedMs: 1_000,
      restMs: 0,
      maxOnMs: Infinity,
      maxValue: 1,
      rest,
    },
    ...parts,
  ) as Facts;
}

it.each<[string, Partial<Facts>[]]>([
  ["1, command: set by ann", [command({ value: 90 })]],
  ["1, command: set by ann", [command(), thermostat({ value: "keep" })]],
  ["1, command: set by ann", [command(), standing(1)]],
  ["1, command: set by ann; rule dusk keeps it off", [command(), standing(0), thermostat({})]],
  ["1, restart: its node restarted", [command({ by: { type: "restart" } })]],
  ["1, fallback: ann has lost its input (unplugged)", [command({ problem: "unplugged" })]],
  ["0, time-limit: its time ran out", [on, command({ forMs: 9_000 })]],
  ["0, time-limit: it reached its time limit", [on, command(), { maxOnMs: 9_000 }]],
  [
    "0, time-limit: it reached its time limit",
    [command({ isApplied: false, restores: on.position }), { maxOnMs: 9_000 }],
  ],
  ["1, standing: rule dusk keeps it on", [standing(90), thermostat({ problem: "unplugged" })]],
  ["0, standing: rule dusk keeps it off", [on, standing(0), thermostat({ minOnSeconds: 60 })]],
  [
    "0, thermostat: thermostat frost wants it off (unplugged)",
    [on, standing(1), thermostat({ value: "off", problem: "unplugged", minOnSeconds: 60 })],
  ],
  [
    "0, shortest-time: its minimum off time; rule dusk keeps it on",
    [standing(1), thermostat({ minOffSeconds: 10, problem: "unplugged" })],
  ],
  [
    "1, shortest-time: its minimum on time; thermostat frost wants it off",
    [on, thermostat({ value: "off", minOnSeconds: 10 })],
  ],
  ["1, thermostat: thermostat frost wants it on", [thermostat({ minOffSeconds: 9 })]],
  [
    "1, thermostat: thermostat hall wants it on",
    [on, thermostat({ value: "keep", device: "hall", minOnSeconds: 60 })],
  ],
  ["0, stop: stopped; thermostat frost wants it on", [stop, thermostat({ minOffSeconds: 60 })]],
  ["0, stop: stopped", [stop, command(), block("holds")]],
  ["0, block: blocked; ann wants it on", [command(), block("starting")]],
  ["0, block: blocked; thermostat frost wants it on", [thermostat({ minOffSeconds: 60 }), block("holds")]],
  ["null, block: blocked", [{ position: { value: null, onSinceMs: 0 } }, block("starting")]],
  ["0, block: blocked", [{ position: { value: null, onSinceMs: 0 } }, block("holds")]],
  [
    "0, interlock: interlocked with fan, which is on; rule dusk keeps it on",
    [on, standing(1), interlock({ commanded: { name: "fan", by } })],
  ],
  [
    "0, interlock: interlocked with fan, which is on; ann wants it on",
    [command(), interlock({ energized: { name: "fan", isStuck: false } })],
  ],
  [
    "0, interlock: interlocked with fan, which did not switch off; ann wants it on",
    [command(), interlock({ energized: { name: "fan", isStuck: true } })],
  ],
  [
    "0, interlock: its interlock's dead time; ann wants it on",
    [command(), interlock({ deadUntilMs: 10_001 })],
  ],
  [
    "1, command: set by ann",
    [on, command(), interlock({ deadUntilMs: 10_001, commanded: { name: "fan", by } })],
  ],
  ["0, default: resting", [interlock({ deadUntilMs: 10_001 })]],
])("decides case %# as %s", (expected, parts) => {
  const { overruled, source, text, value } = decide(factsOf(parts));
  expect(`${value}, ${source}: ${text}${overruled ? `; ${overruled.text}` : ""}`).toBe(expected);
});

it("does not trip for a timed command that was meant to last as long as the limit", () => {
  const trips = (forMs: number) =>
    isCutOff(factsOf([on, command({ forMs }), thermostat({}), { maxOnMs: 9_000 }]));
  expect([trips(9_100), trips(9_101)]).toEqual([false, true]);
});

it.each<[string, Partial<Facts>[], number]>([
  ["adds a run that a lost sensor pauses", [on, command(), block("unknown")], 9_500],
  ["lasts through a dead time", [command(), interlock({ deadUntilMs: 20_000 })], 500],
  ["lasts through the shortest time off", [thermostat({ minOffSeconds: 60 })], 500],
  ["starts over after a block that holds", [on, command(), block("holds")], 0],
  ["starts over when nothing wants the output on", [block("unknown")], 0],
])("the time used of a limit %s", (_claim, parts, usedMs) => {
  expect(usedBeforePause(500, factsOf(parts), decide(factsOf(parts)))).toBe(usedMs);
});
