import { expect } from "vitest";
import { CLOSE_RELAY, INPUT, RELAY, relay, SECOND_RELAY, SHUTTER, THIRD_RELAY } from "./parts.ts";
import type { Scenario } from "./trial.ts";

const page = "docs/guides/sequences.md";

export const sequenceScenarios: readonly Scenario[] = [
  {
    page,
    contains: "name: watering",
    given: {
      pump: relay("pump"),
      lawn: relay("valve", SECOND_RELAY),
      beds: relay("valve", THIRD_RELAY),
      minutes: "kind: number, unit: min, initial: 3",
      rain: `kind: contact, class: rain, gpio: ${INPUT}`,
      lamp: "kind: dimmer, gpio: 18",
      shutter: SHUTTER,
    },
    claims: {
      async "the pump runs while the lawn and then the beds are watered"(trial) {
        await trial.start("05:58");
        await trial.until("06:20");
        trial.expectEdges(RELAY, ["06:00", "06:16"]);
        trial.expectEdges(SECOND_RELAY, ["06:00", "06:10"]);
        trial.expectEdges(THIRD_RELAY, ["06:10", "06:16"]);
      },
      async "a pump that is blocked while all valves are closed runs for both zones"(trial) {
        trial.advice("block it while they are all off");
        await trial.start("05:58");
        await trial.saveRule(
          "closed-valves",
          "while: [{ device: lawn, is: off }, { device: beds, is: off }], block: [pump]",
        );
        for (const [time, isOn] of [
          ["06:00:05", true],
          ["06:10:05", true],
          ["06:16:05", false],
        ] as const) {
          await trial.until(time);
          expect(trial.board.isOn(RELAY), time).toBe(isOn);
        }
      },
      async "rain switches off what the watering has switched on, and drops the other steps"(trial) {
        await trial.start("05:58");
        await trial.hold(INPUT, "low", ["06:05", "06:20"]);
        trial.expectEdges(RELAY, ["06:00", "06:05"]);
        trial.expectEdges(SECOND_RELAY, ["06:00", "06:05"]);
        trial.expectEdges(THIRD_RELAY, []);
      },
      async "a rule for the end of a sequence repeats it while its condition holds"(trial) {
        const when = trial.advice("when: { device: NAME, to: off }").replace("NAME", "watering");
        await trial.start("05:58");
        await trial.saveRule(
          "again",
          `${when}, if: { after: 6:00, before: 6:20 }, actions: [{ set: watering, value: on }]`,
        );
        await trial.until("06:40");
        trial.expectEdges(SECOND_RELAY, ["06:00", "06:10", "06:16", "06:26"]);
      },
      async "a scene fades the lamp out and closes the shutter fully"(trial) {
        await trial.start("22:00");
        await trial.tap("22:01", "lamp", 100);
        await trial.tap("22:02", "good-night", "on");
        await trial.until("22:03");
        expect(await trial.mainValueOf("lamp")).toBe(0);
        trial.expectEdges(CLOSE_RELAY, ["22:02", "22:02:22"], 1);
      },
    },
  },
];
