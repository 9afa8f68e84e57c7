import type { Onset } from "@pi-controller/device-model";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import type { TriggerOf } from "../contract/index.ts";
import { deviceOf } from "../testing/sample-rules.ts";
import { DeviceTrigger } from "./device-trigger.ts";

type When = TriggerOf<"change" | "reading">;
/** A value, or an event. Each takes a second. */
type Step = number | "lost" | "edited" | "reboot";

const hot: When = { type: "reading", device: "air", above: 30, hysteresis: 2 };
const cold: When = { type: "reading", device: "air", below: 5, hysteresis: 2 };
const closes: When = { type: "change", device: "door", to: "on" };
const staysHot = { ...hot, forSeconds: 1.5 };

/** @returns each call of the rule, with the index of its step */
async function play(when: When, steps: readonly Step[]): Promise<string[]> {
  const clock = new VirtualClock();
  const calls: string[] = [];
  let index = 0;
  const note = (what: string) => void calls.push(`${index} ${what}`);
  const components = {
    clock,
    channel: () => deviceOf(when.device)?.channels[0],
    fire: (_by: unknown, onset: Onset, isFromRestart: boolean) =>
      note(isFromRestart ? `${onset}, from restart` : onset),
    restore: () => note("restore"),
    onCorrected: () => note("corrected"),
  };
  let trigger = new DeviceTrigger({ ...components, firstOnset: "resumed" }, when);
  for (const step of steps) {
    const { settled } = trigger.snapshot();
    if (typeof step === "number") trigger.update(step, undefined);
    else if (step === "edited") trigger.reset();
    else trigger.interrupt();
    if (step === "reboot") {
      trigger = new DeviceTrigger({ ...components, firstOnset: "resumed" }, when);
      trigger.resume({ settled }, { isKept: false });
    }
    await clock.advance(1_000);
    index++;
  }
  return calls;
}

it.each<[string, When, Step[], string[]]>([
  ["does not fire on a sensor that is lost during its wait", staysHot, [20, 31, "lost", "lost"], []],
  ["waits from the start once its sensor is back", staysHot, [20, 31, "lost", 31, 31], ["4 late"]],
  [
    "does not take a gap for the beginning of an old condition",
    staysHot,
    [31, "lost", 31, 31],
    ["3 resumed, from restart"],
  ],
  [
    "does not take a reboot for the beginning of an old condition",
    staysHot,
    [31, "reboot", 31, 31],
    ["3 resumed, from restart"],
  ],
  ["waits again after a reboot", staysHot, [20, 31, "reboot", 31, 31], ["4 late, from restart"]],
  [
    "fires above its threshold, and rearms at its hysteresis",
    hot,
    [30, 31, 29, 31, 28, 31],
    ["1 live", "5 live"],
  ],
  ["fires below its threshold, and rearms at its hysteresis", cold, [5, 4, 6, 4, 7, 4], ["1 live", "5 live"]],
  ["restores its outputs once after a reboot", hot, [20, 31, "reboot", 31, 31], ["1 live", "3 restore"]],
  [
    "restores its outputs for a state that has lasted",
    { ...closes, forSeconds: 0.5 },
    [0, 1, "reboot", 1],
    ["1 live", "3 restore"],
  ],
  ["does not repeat a change after a reboot", closes, [0, 1, "reboot", 1], ["1 live"]],
  ["sees a change during a reboot", closes, [0, "reboot", 1], ["2 late, from restart"]],
  [
    "takes neither its first value nor an edit for a change",
    closes,
    ["edited", 1, 0, "edited", 1],
    ["4 corrected"],
  ],
  ["does not take an edit for a live crossing", hot, [20, "edited", 31], ["2 resumed"]],
  [
    "ignores the positions on a cover's way",
    { type: "change", device: "awning" },
    [0, 10, 50, "reboot", 60, 0],
    ["1 live", "5 live"],
  ],
  [
    "remembers a level through a reboot",
    { type: "change", device: "dimmer" },
    [10, "reboot", 10, 20],
    ["3 live"],
  ],
])("a trigger %s", async (_claim, when, steps, calls) => {
  expect(await play(when, steps)).toEqual(calls);
});
