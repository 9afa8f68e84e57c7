import { BUTTON, DOOR, INPUT, RELAY, relay, SECOND_RELAY, THERMOMETER } from "./parts.ts";
import type { Scenario } from "./trial.ts";

const page = "docs/guides/rules.md";

export const ruleScenarios: readonly Scenario[] = [
  {
    page,
    contains: "# hall-light.yaml",
    given: { "front-door": DOOR, "hall-light": relay("light") },
    claims: {
      async "the light is on for five minutes when the door opens"(trial) {
        await trial.start("12:00", INPUT);
        await trial.hold(INPUT, "high", ["12:01", "12:02"]);
        await trial.until("12:10");
        trial.expectEdges(RELAY, ["12:01", "12:06"]);
      },
    },
  },
  {
    page,
    contains: "The greenhouse is hot",
    given: { "greenhouse-air": THERMOMETER, fan: relay("fan") },
    claims: {
      async "a rule for a reading fires again only after it has fallen to 28"(trial) {
        await trial.start("12:00");
        await trial.temperatures({ "12:01": 31 });
        await trial.tap("12:02", "fan", "off");
        await trial.temperatures({ "12:03": 29, "12:04": 31, "12:05": 28, "12:06": 31, "12:07": 20 });
        await trial.until("12:10");
        trial.expectEdges(RELAY, ["12:01", "12:02", "12:06"]);
        trial.expectAlerts("The greenhouse is hot", ["12:01", "12:06"]);
      },
      async "a trigger with forSeconds ignores a brief peak"(trial) {
        trial.advice("Add `forSeconds` to `when`");
        trial.replace("above: 30", "above: 30, forSeconds: 120");
        await trial.start("12:00");
        await trial.temperatures({ "12:01": 31, "12:02": 20, "12:03": 31 });
        await trial.until("12:06");
        trial.expectEdges(RELAY, ["12:05"]);
      },
    },
  },
  {
    page,
    contains: "days: [sat, sun]",
    given: { pump: relay("pump") },
    claims: {
      async "the pump runs for ten minutes on Saturday, and not on Friday"(trial) {
        await trial.start("Fri 07:29");
        await trial.until("Sat 08:00");
        trial.expectEdges(RELAY, ["Sat 07:30", "Sat 07:40"]);
      },
      async "a time can be an offset from sunset"(trial) {
        trial.replace("07:30", trial.advice("sunset-30m"));
        await trial.start("Sat 18:00");
        await trial.until("Sat 18:20");
        trial.expectEdges(RELAY, ["Sat 18:03:30", "Sat 18:13:30"], 30);
      },
    },
  },
  {
    page,
    contains: "every: 1h",
    given: { pump: relay("pump") },
    claims: {
      async "the pump runs for 15 minutes in each hour from 1 April"(trial) {
        await trial.start("Tue 22:50");
        await trial.until("Wed 01:30");
        trial.expectEdges(RELAY, ["Wed 00:00", "Wed 00:15", "Wed 01:00", "Wed 01:15"]);
      },
      async "a condition keeps an interval to a part of the day"(trial) {
        trial.advice("To keep an interval to a part of the day");
        trial.replace("actions:", "if: { after: 1am, before: 2am }\nactions:");
        await trial.start("Tue 23:50");
        await trial.until("Wed 02:30");
        trial.expectEdges(RELAY, ["Wed 01:00", "Wed 01:15"]);
      },
    },
  },
  {
    page,
    contains: "feed-button",
    given: { "feed-button": BUTTON, feeder: `kind: switch, gpio: ${RELAY}` },
    claims: {
      async "the feeder runs at both times and for a long press, but not for a short one"(trial) {
        await trial.start("07:59");
        await trial.hold(INPUT, "low", ["08:05", "08:05:00.200"]);
        await trial.hold(INPUT, "low", ["08:10", "08:10:02"]);
        await trial.until("18:01");
        trial.expectEdges(RELAY, ["08:00", "08:00:03", "08:10:01", "08:10:04", "18:00", "18:00:03"], 1);
      },
    },
  },
  {
    page,
    contains: "if: { after: sunset",
    given: { "front-door": DOOR, "hall-light": relay("light") },
    claims: {
      async "the light comes on only in the dark"(trial) {
        await trial.start("18:20", INPUT);
        await trial.hold(INPUT, "high", ["18:25", "18:26"]);
        await trial.hold(INPUT, "high", ["18:35", "18:36"]);
        await trial.until("18:45");
        trial.expectEdges(RELAY, ["18:35", "18:40"]);
      },
    },
  },
  {
    page,
    contains: "device: holiday",
    given: { "greenhouse-air": THERMOMETER, fan: relay("fan"), holiday: "kind: switch, virtual: true" },
    claims: {
      async "the fan runs on for two minutes after either part of its condition ends"(trial) {
        await trial.start("12:00");
        await trial.temperatures({ "12:01": 29, "12:02": 27, "12:05": 25, "12:10": 29 });
        await trial.tap("12:12", "holiday", "on");
        await trial.until("12:20");
        trial.expectEdges(RELAY, ["12:01", "12:07", "12:10", "12:14"]);
      },
      async "a standing rule resumes after a power cut, and gives way to a person"(trial) {
        await trial.start("12:00");
        await trial.temperatures({ "12:01": 29 });
        await trial.cutPower("12:02", "12:03");
        await trial.tap("12:05", "fan", "off");
        await trial.until("12:08");
        trial.expectEdges(RELAY, ["12:01", "12:02", "12:03", "12:05"]);
      },
      async "onStale: on starts the fan when its sensor fails"(trial) {
        trial.replace("keep:", "onStale: on\nkeep:");
        await trial.start("12:00");
        await trial.temperatures({ "12:01": Number.NaN });
        await trial.until("12:10");
        trial.expectEdges(RELAY, ["12:02"], 60);
      },
    },
  },
  {
    page,
    contains: "The freezer is too warm",
    given: { freezer: THERMOMETER, siren: relay("siren") },
    claims: {
      async "an alarm can also keep a siren on"(trial) {
        trial.advice("can also `keep` an output on");
        trial.replace("alert:", "keep: [{ device: siren, value: on }]\nalert:");
        trial.celsius = -18;
        await trial.start("12:00");
        await trial.temperatures({ "12:01": -10, "12:18": -13, "12:20": -15 });
        await trial.until("12:22");
        trial.expectEdges(RELAY, ["12:16", "12:20"]);
        trial.expectAlerts("The freezer is too warm", ["12:16"]);
      },
    },
  },
  {
    page,
    contains: "valve-2",
    given: { "valve-1": relay("valve"), "valve-2": relay("valve", SECOND_RELAY) },
    claims: {
      async "two beds are watered in turn from sunrise"(trial) {
        await trial.start("05:50");
        await trial.until("06:20");
        trial.expectEdges(RELAY, ["05:55", "06:05"], 30);
        trial.expectEdges(SECOND_RELAY, ["06:05", "06:15"], 30);
      },
    },
  },
  {
    page: "docs/tutorial.md",
    contains: "office-air",
    given: { "office-air": THERMOMETER, fan: relay("fan") },
    claims: {
      async "a hot office starts the fan"(trial) {
        await trial.start("12:00");
        await trial.temperatures({ "12:01": 35 });
        await trial.until("12:03");
        trial.expectEdges(RELAY, ["12:01"]);
      },
    },
  },
];
