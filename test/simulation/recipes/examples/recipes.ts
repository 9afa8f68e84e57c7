import { DOOR, RELAY, relay, THERMOMETER } from "./parts.ts";
import type { Scenario } from "./trial.ts";

export const recipeScenarios: readonly Scenario[] = [
  {
    page: "docs/recipes/timer.md",
    contains: "lamp-on",
    given: { lamp: relay("light") },
    claims: {
      async "the lamp is on from 18:30 to 23:00, unless someone switches it"(trial) {
        await trial.start("18:25");
        await trial.tap("19:00", "lamp", "off");
        await trial.tap("20:00", "lamp", "on");
        await trial.until("23:05");
        trial.expectEdges(RELAY, ["18:30", "19:00", "20:00", "23:00"]);
      },
      async "a timer for weekdays leaves the lamp off on Saturday"(trial) {
        trial.replace('"18:30"', `"18:30", ${trial.advice("days: Mon-Fri")}`);
        await trial.start("Fri 18:25");
        await trial.until("Sat 18:35");
        trial.expectEdges(RELAY, ["Fri 18:30", "Fri 23:00"]);
      },
      async "a lamp that restarts as it was comes back after a power cut"(trial) {
        trial.advice("As it was before");
        await trial.start("18:25");
        await trial.saveDevice("lamp", `${relay("light")}, afterRestart: last`);
        await trial.cutPower("18:35", "19:30");
        trial.expectEdges(RELAY, ["18:30", "18:35", "19:30"]);
      },
    },
  },
  {
    page: "docs/recipes/thermostat.md",
    contains: "name: keep-warm",
    given: { thermometer: THERMOMETER },
    claims: {
      async "the heater goes on below 19.5 °C, and off above 20.5 °C"(trial) {
        await trial.start("12:00");
        await trial.temperatures({ "12:02": 19.6, "12:04": 19.4, "12:06": 20.4, "12:08": 20.6 });
        await trial.until("12:10");
        trial.expectEdges(23, ["12:04", "12:08"]);
      },
      async "the thermostat takes over 30 minutes after someone has switched the heater"(trial) {
        await trial.start("12:00");
        await trial.temperatures({ "12:02": 15 });
        await trial.tap("12:05", "heater", "off");
        await trial.until("12:40");
        trial.expectEdges(23, ["12:02", "12:05", "12:35"]);
      },
    },
  },
  {
    page: "docs/recipes/shutter.md",
    contains: "shutter-down",
    given: { terrace: DOOR },
    claims: {
      async "a block keeps the shutter from closing at an open terrace door after a power cut"(trial) {
        trial.advice("it while the door is open");
        const closeRelay = 21;
        await trial.start("18:20");
        await trial.saveRule(
          "terrace",
          "while: { device: terrace, is: open }, block: [{ device: shutter, value: stop }]",
        );
        await trial.cutPower("18:25", "18:45");
        await trial.until("18:50");
        trial.expectEdges(closeRelay, []);
      },
    },
  },
  {
    page: "docs/recipes/staircase-light.md",
    contains: "stair-motion",
    claims: {
      async "a condition keeps the staircase light off by day"(trial) {
        trial.advice("from sunset to sunrise");
        const [motion, light] = [23, 24];
        const detected = "{ device: stair-motion, is: detected }";
        trial.replace(detected, `[${detected}, { after: sunset, before: sunrise }]`);
        await trial.start("18:20", motion);
        await trial.hold(motion, "high", ["18:22", "18:23"]);
        await trial.hold(motion, "high", ["18:35", "18:36"]);
        await trial.until("18:40");
        trial.expectEdges(light, ["18:35", "18:38"]);
      },
    },
  },
  {
    page: "docs/recipes/dry-run.md",
    contains: "name: dry-run",
    given: {
      tank: "kind: sensor, chip: ds18b20, serial: 28-0316a279b1ff, interval: 5s, calibration: { temperature: { scale: 20, unit: L } }",
    },
    claims: {
      async "the pump is blocked while a level sensor does not answer"(trial) {
        trial.replace(
          "{ device: tank-float, is: low }",
          trial.advice("{ device: tank, below: 300, hysteresis: 50 }"),
        );
        await trial.start("12:00");
        await trial.tap("12:02", "pump", "on");
        await trial.temperatures({ "12:05": Number.NaN });
        await trial.until("12:10");
        trial.expectEdges(18, ["12:02", "12:06"], 60);
      },
    },
  },
];
