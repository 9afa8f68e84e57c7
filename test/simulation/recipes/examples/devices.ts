import { expect } from "vitest";
import { RELAY, relay, SECOND_RELAY, THERMOMETER } from "./parts.ts";
import type { Scenario, Trial } from "./trial.ts";

/** Models 10 litres of water with a 1 kW heater, which lose 6 W/K to a room at 20 °C. */
function heatWater(trial: Trial): void {
  const [stepSeconds, joulesPerKelvin] = [0.25, 41_860];
  const watts = (trial.board.isOn(RELAY) ? 1_000 : 0) - 6 * (trial.celsius - 20);
  trial.celsius += (watts * stepSeconds) / joulesPerKelvin;
  trial.house.at(trial.house.nowMs + stepSeconds * 1_000, () => heatWater(trial));
}

const page = "docs/guides/devices.md";

export const deviceScenarios: readonly Scenario[] = [
  {
    page,
    contains: "class: siren",
    claims: {
      async "a rule for a wet cellar sounds the siren without asking"(trial) {
        const [leak, siren] = [22, 23];
        await trial.start("12:00");
        await trial.saveRule(
          "flood",
          `while: { device: cellar, ${trial.advice("is: wet")} }, keep: [{ device: siren, value: on }]`,
        );
        await trial.hold(leak, "low", ["12:01", "12:02"]);
        await trial.until("12:03");
        trial.expectEdges(siren, ["12:01", "12:02"]);
      },
    },
  },
  {
    page,
    contains: "name: climate",
    given: { air: THERMOMETER, heater: relay("heater") },
    claims: {
      async "a thermostat heats from its morning entry until its sensor is lost"(trial) {
        trial.celsius = 18;
        await trial.start("06:55");
        await trial.temperatures({ "07:05": Number.NaN });
        await trial.until("07:10");
        trial.expectEdges(RELAY, ["07:00", "07:06"], 60);
      },
      async "a target that is set by hand lasts until the schedule's next entry"(trial) {
        await trial.start("21:50");
        await trial.tap("21:55", "climate", 22);
        await trial.until("22:05");
        trial.expectEdges(RELAY, ["21:55", "22:00"]);
      },
      async "an entry of a schedule can switch off before sunset"(trial) {
        trial.replace('{ at: "22:00", target: 16 }', trial.advice("{ at: sunset-30m, target: off }"));
        await trial.start("17:50");
        await trial.temperatures({ "17:55": 10 });
        await trial.until("18:05");
        trial.expectEdges(RELAY, ["17:55", "18:00"]);
      },
    },
  },
  {
    page,
    contains: "name: fermenter",
    given: { wort: THERMOMETER, belt: relay("heater"), fridge: `kind: switch, gpio: ${SECOND_RELAY}` },
    claims: {
      async "a fermenter heats from 18 °C and cools from 20 °C, until it has 19 °C"(trial) {
        trial.celsius = 19;
        await trial.start("12:00");
        await trial.temperatures({ "12:08": 18.1, "12:10": 17.9, "12:12": 18.9, "12:14": 19.1 });
        await trial.temperatures({ "12:28": 19.9, "12:30": 20.1, "12:32": 19.1, "12:34": 18.9 });
        await trial.until("12:40");
        trial.expectEdges(RELAY, ["12:10", "12:14"]);
        trial.expectEdges(SECOND_RELAY, ["12:30", "12:34"]);
      },
      async "a compressor rests for five minutes"(trial) {
        trial.celsius = 19;
        await trial.start("12:00");
        await trial.temperatures({ "12:10": 21, "12:12": 18.9, "12:13": 21 });
        await trial.until("12:20");
        trial.expectEdges(SECOND_RELAY, ["12:10", "12:12", "12:17"]);
      },
    },
  },
  {
    page,
    contains: "name: bath",
    given: { water: THERMOMETER, ssr: relay("heater") },
    claims: {
      async "a bath of 10 litres with a 1 kW heater settles at 56 °C"(trial) {
        await trial.start("12:00");
        heatWater(trial);
        await trial.until("13:30");
        expect(trial.celsius).toBeCloseTo(56, 0);
      },
      async "a bath without an integral settles a little short of its target"(trial) {
        trial.advice("Start without `integral`");
        trial.replace("integral: 10m, ", "");
        await trial.start("12:00");
        heatWater(trial);
        await trial.until("13:00");
        expect(trial.celsius).toBeCloseTo(55, 0);
      },
    },
  },
  {
    page,
    contains: "name: fan-limit",
    claims: {
      async "a virtual switch and a number keep their values through a power cut"(trial) {
        await trial.start("12:00");
        await trial.tap("12:01", "holiday", "on");
        await trial.tap("12:01", "fan-limit", 30.5);
        await trial.cutPower("12:02", "12:03");
        expect([await trial.mainValueOf("holiday"), await trial.mainValueOf("fan-limit")]).toEqual([1, 30.5]);
      },
    },
  },
  {
    page,
    contains: "expander: mcp23017",
    claims: {
      async "a switch on pin A3 drives the fourth pin of its expander"(trial) {
        await trial.start("12:00");
        const chip = trial.board.simulation?.expander({ chip: "mcp23017", bus: 1, address: 0x20 });
        await trial.tap("12:01", "valve-1", "on");
        expect(chip?.level(3)).toBe("high");
        await trial.tap("12:02", "valve-1", "off");
        expect(chip?.level(3)).toBe("low");
      },
    },
  },
  {
    page: "docs/reference/output-guard.md",
    contains: "name: freezer",
    claims: {
      async "a freezer that was switched on once is on again after a power cut"(trial) {
        await trial.start("12:00");
        await trial.tap("12:01", "freezer", "on");
        await trial.cutPower("12:02", "13:00");
        trial.expectEdges(26, ["12:01", "12:02", "13:00"]);
      },
    },
  },
  {
    page: "docs/guides/home-file.md",
    contains: "name: frost-guard",
    claims: {
      async "the frost guard heats below 8 °C"(trial) {
        // The house runs no jobs, and this file's rule only starts a job.
        trial.replace(/^rules:.*/gms, "");
        await trial.start("12:00");
        await trial.temperatures({ "12:05": 7, "12:10": 9 });
        await trial.until("12:15");
        trial.expectEdges(RELAY, ["12:05", "12:10"], 35);
      },
    },
  },
];
