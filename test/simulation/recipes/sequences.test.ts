// Four projects that are built on sequences, each through days with a restart and a failed sensor.
import { getDevice, resetDevice } from "@pi-controller/devices/contract";
import { expect, it } from "vitest";
import { type Day, expectTimes, SECOND_MS, spring } from "./calendar.ts";
import { House, type Pi } from "./house.ts";

/** @param time such as `Fri 06:00` */
const at = (time: string): number => spring.at(time.slice(0, 3) as Day, time.slice(4));

function houseWith(pi: Pi) {
  const house = new House(spring);
  const board = house.boards[pi];
  return {
    house,
    board,
    /** Gives an input this level for some time. */
    hold: (gpio: number, level: "high" | "low", fromMs: number, seconds: number): void => {
      house.at(fromMs, () => board.drive(gpio, level));
      house.at(fromMs + seconds * SECOND_MS, () => board.drive(gpio, level === "low" ? "high" : "low"));
    },
    expectEdges: (gpio: number, ...times: string[]): void => {
      expectTimes(board.edgesOf(gpio), times.map(at), 5 * SECOND_MS);
    },
    planCheck: (time: string, name: string, expected: number): void => {
      house.plan(at(time), async () => {
        const { values } = (await house.call(getDevice, { name })).state;
        expect(Object.values(values)[0], `${name} on ${time}`).toBeCloseTo(expected, -0.5);
      });
    },
  };
}

it("irrigation waters its zones in turn on every second dry day", async () => {
  const [LAWN, BEDS, POTS, RAIN] = [12, 13, 16, 19];
  const { board, expectEdges, hold, house } = houseWith("pi-a");
  board.drive(RAIN, "high");
  await house.start();
  await house.apply("irrigation");
  house.tap(at("Thu 01:00"), "irrigation", "on");
  hold(RAIN, "low", at("Thu 01:05"), 60);
  house.tap(at("Thu 12:00"), "minutes", 20);
  house.restart("pi-a", at("Thu 22:00"));
  house.cutPower("pi-a", at("Sun 06:30"), at("Sun 06:32"));
  // The sensor's wires are shorted.
  hold(RAIN, "low", at("Mon 12:00"), 86_400);
  await house.live(at("Tue 08:00"));
  expectEdges(LAWN, "Thu 01:00", "Thu 01:05", "Fri 06:00", "Fri 06:20", "Sun 06:00", "Sun 06:20");
  expectEdges(BEDS, "Fri 06:20", "Fri 06:40", "Sun 06:20", "Sun 06:30", "Sun 06:32", "Sun 06:40");
  expectEdges(POTS, "Fri 06:40", "Fri 06:50", "Sun 06:40", "Sun 06:50");
});

it("the alarm sounds only if nobody disarms it in time", async () => {
  const [SIREN, DOOR] = [16, 19];
  const { board, expectEdges, hold, house } = houseWith("pi-b");
  board.drive(DOOR, "low");
  await house.start();
  await house.apply("alarm");
  for (const time of ["Thu 08:00", "Thu 22:00", "Fri 08:00"]) house.tap(at(time), "armed", "on");
  for (const time of ["Thu 08:00:30", "Thu 17:00", "Fri 03:00", "Fri 03:00:20"])
    hold(DOOR, "high", at(time), 5);
  for (const time of ["Thu 17:00:20", "Fri 03:01"]) house.tap(at(time), "armed", "off");
  house.cutPower("pi-b", at("Fri 01:00"), at("Fri 01:05"));
  // The contact's wire is cut.
  hold(DOOR, "high", at("Fri 11:00"), 86_400);
  await house.live(at("Fri 12:00"));
  expectEdges(SIREN, "Fri 03:00:30", "Fri 03:01", "Fri 11:00:30", "Fri 11:03:30");
  expectTimes(house.alertTimes("Break-in"), ["Fri 03:00:30", "Fri 11:00:30"].map(at), 5 * SECOND_MS);
});

it("the alarm sounds although the power was cut during its entry delay", async () => {
  const [SIREN, DOOR] = [16, 19];
  const { board, expectEdges, hold, house } = houseWith("pi-b");
  board.drive(DOOR, "low");
  await house.start();
  await house.apply("alarm");
  house.tap(at("Thu 00:00"), "armed", "on");
  hold(DOOR, "high", at("Thu 00:05"), 5);
  house.cutPower("pi-b", at("Thu 00:05:15"), at("Thu 00:10"));
  await house.live(at("Thu 00:20"));
  expectEdges(SIREN, "Thu 00:11", "Thu 00:14");
});

const AQUARIUM = `
devices:
  - { name: lamp, node: pi-a, kind: dimmer, class: light, gpio: 18, afterRestart: last }
  - { name: filter, node: pi-a, kind: switch, class: pump, gpio: 17, afterRestart: last }
  - { name: heater, node: pi-a, kind: switch, class: heater, gpio: 22 }
  - { name: top-up, node: pi-a, kind: switch, class: pump, gpio: 23, maxOn: 2m }
  - { name: low-water, node: pi-a, kind: contact, gpio: 5 }
  - { name: water, node: pi-a, kind: sensor, chip: ds18b20, serial: 28-0316a279b1ff, interval: 2m }
  - { name: warmth, node: pi-a, kind: thermostat, sensor: water, output: heater, target: 25 }
  - { name: dawn, kind: sequence, actions: [{ set: lamp, value: 100, over: 30m }] }
  - { name: feeding, kind: sequence, actions: [{ set: filter, value: off, for: 10m }] }
rules:
  - { name: morning, when: { at: "08:00" }, actions: [{ set: dawn, value: on }] }
  - { name: evening, when: { at: "20:00" }, actions: [{ set: lamp, value: off, over: 30m }] }
  - { name: refill, while: { device: low-water, is: closed }, keep: [{ device: top-up, value: on }] }
`;

it("an aquarium keeps its day, its feeding pauses and its water level", async () => {
  const [FILTER, TOP_UP, FLOAT] = [17, 23, 5];
  const { board, expectEdges, hold, house, planCheck } = houseWith("pi-a");
  board.chips.set("ds18b20", () => {
    if (house.nowMs > at("Fri 10:00")) throw new Error("No answer");
    return { temperature: 24 };
  });
  await house.start();
  await house.applyText(AQUARIUM);
  house.tap(at("Thu 00:10"), "filter", "on");
  for (const time of ["Thu 09:00", "Thu 18:00", "Fri 08:08"]) house.tap(at(time), "feeding", "on");
  house.tap(at("Thu 18:04"), "feeding", "off");
  hold(FLOAT, "low", at("Thu 12:00"), 3_600);
  house.plan(at("Thu 14:00"), () => house.call(resetDevice, { name: "top-up" }));
  house.cutPower("pi-a", at("Fri 08:10"), at("Fri 08:12"));
  const levels = { "Thu 08:15": 50, "Thu 08:31": 100, "Thu 20:24": 20, "Thu 20:31": 0, "Fri 08:40": 100 };
  for (const [time, level] of Object.entries(levels)) planCheck(time, "lamp", level);
  house.plan(at("Fri 09:59"), () => expect(board.isOn(22)).toBe(true));
  await house.live(at("Fri 10:30"));
  expect(board.isOn(22)).toBe(false);
  expectEdges(
    FILTER,
    "Thu 00:10",
    "Thu 09:00",
    "Thu 09:10",
    "Thu 18:00",
    "Thu 18:04",
    "Fri 08:08",
    "Fri 08:18",
  );
  expectEdges(TOP_UP, "Thu 12:00", "Thu 12:02");
});

const WALL_BUTTON = `
devices:
  - { name: wall, node: pi-a, kind: button, gpio: 5 }
  - { name: ceiling, node: pi-a, kind: switch, class: light, gpio: 17 }
  - { name: hall, node: pi-b, kind: switch, class: light, gpio: 17 }
  - name: good-night
    kind: sequence
    actions: [{ set: ceiling, value: off }, { set: hall, value: on, for: 2m }]
rules:
  - { name: light, when: { device: wall, press: short }, actions: [{ set: ceiling, value: toggle }] }
  - name: bedtime
    when: [{ device: wall, press: long }, { at: "23:30" }]
    actions: [{ set: good-night, value: on }]
`;

it("a wall button toggles a light, and runs a scene on two Pis when it is held", async () => {
  const [BUTTON, LIGHT] = [5, 17];
  const { expectEdges, hold, house } = houseWith("pi-a");
  await house.start();
  await house.applyText(WALL_BUTTON);
  for (const time of ["Thu 19:00", "Fri 06:00"]) hold(BUTTON, "low", at(time), 0.2);
  hold(BUTTON, "low", at("Thu 22:00"), 2);
  house.restart("pi-b", at("Thu 23:00"));
  // The button sticks.
  hold(BUTTON, "low", at("Fri 07:00"), 86_400);
  house.restart("pi-a", at("Fri 08:00"));
  await house.live(at("Fri 09:00"));
  expectEdges(LIGHT, "Thu 19:00", "Thu 22:00", "Fri 06:00", "Fri 07:00");
  const scenes = ["Thu 22:00", "Thu 22:02", "Thu 23:30", "Thu 23:32", "Fri 07:00", "Fri 07:02"];
  expectTimes(house.boards["pi-b"].edgesOf(LIGHT), scenes.map(at), 5 * SECOND_MS);
});
