// The recipes that protect an output, each through the accident that it is meant for.
import { createDevice, resetDevice, setDevice } from "@pi-controller/devices/contract";
import { createRule } from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import { expectTimes, SECOND_MS, spring } from "./calendar.ts";
import { House } from "./house.ts";

const at = (time: string): number => spring.at("Thu", time);

function expectClockTimes(actual: readonly number[], times: readonly string[], toleranceSeconds = 5): void {
  expectTimes(actual, times.map(at), toleranceSeconds * SECOND_MS);
}

function planRefusal(house: House, time: string, name: string, reason: RegExp): void {
  const value = name === "awning" ? "open" : "on";
  house.plan(at(time), () => expect(house.call(setDevice, { name, value })).rejects.toThrow(reason));
}

describe("dry-run", () => {
  const [PUMP, TANK_FLOAT, OVERFLOW_FLOAT] = [18, 5, 6];

  /** A standing rule wants the pump on from 00:10. */
  async function startWatering() {
    const house = new House(spring);
    const board = house.boards["pi-a"];
    for (const float of [TANK_FLOAT, OVERFLOW_FLOAT]) board.drive(float, "low");
    await house.start();
    await house.apply("dry-run");
    const keep = [{ device: "pump", value: "on" }];
    await house.call(createRule, { name: "watering", while: { after: "00:10", before: "02:00" }, keep });
    const openFloat = (gpio: number, from: string, to: string): void => {
      house.at(at(from), () => board.drive(gpio, "high"));
      house.at(at(to), () => board.drive(gpio, "low"));
    };
    return { house, board, openFloat };
  }

  it("keeps the pump off while the tank is empty, against a rule, a tap and a power cut", async () => {
    const { board, house, openFloat } = await startWatering();
    openFloat(TANK_FLOAT, "00:15", "00:30");
    openFloat(TANK_FLOAT, "00:30:20", "00:31");
    planRefusal(house, "00:16", "pump", /blocked by rule dry-run/);
    house.cutPower("pi-a", at("00:20"), at("00:21"));
    await house.live(at("00:40"));
    expectClockTimes(board.edgesOf(PUMP), ["00:10", "00:15", "00:32"]);
    expect(house.alertTimes("The tank is empty")).toHaveLength(1);
  });

  it("trips the pump after 20 minutes if the float sticks", async () => {
    const { board, house } = await startWatering();
    house.cutPower("pi-a", at("00:40"), at("00:41"));
    house.plan(at("01:00"), () => house.call(resetDevice, { name: "pump" }));
    await house.live(at("01:05"));
    expectClockTimes(board.edgesOf(PUMP), ["00:10", "00:30", "01:00"]);
    const alerts = house.phone.filter(({ title }) => /pump.*tripped/.test(title));
    // The alert, and its all-clear.
    expectClockTimes(
      alerts.map(({ atMs }) => atMs),
      ["00:30", "01:00"],
      120,
    );
  });

  it("keeps the pump off after an overflow until it is reset", async () => {
    const { board, house, openFloat } = await startWatering();
    openFloat(OVERFLOW_FLOAT, "00:15", "00:16");
    planRefusal(house, "00:20", "pump", /tripped by rule overflow/);
    house.plan(at("00:30"), () => house.call(resetDevice, { name: "pump" }));
    await house.live(at("00:35"));
    expectClockTimes(board.edgesOf(PUMP), ["00:10", "00:15", "00:30"]);
  });
});

describe("thermostat", () => {
  const [HEATER, WINDOW] = [23, 18];
  const ROOM_PROBE = "28-0316a279b1ff";
  /** A sensor's interval, and the time to act on its reading. */
  const WITHIN_SECONDS = 35;

  /** The room turns cold at 00:10, and stays cold. */
  async function startHeating() {
    const house = new House(spring);
    const board = house.boards["pi-b"];
    const celsius = { room: 22, heater: 30 };
    board.drive(WINDOW, "low");
    board.chips.set("ds18b20", ({ serial }) => ({
      temperature: serial === ROOM_PROBE ? celsius.room : celsius.heater,
    }));
    house.at(at("00:10"), () => Object.assign(celsius, { room: 15 }));
    await house.start();
    const thermometer = { name: "thermometer", kind: "sensor", chip: "ds18b20", serial: ROOM_PROBE } as const;
    await house.call(createDevice, { ...thermometer, node: house.mesh.node("pi-b").id });
    await house.apply("thermostat");
    const setProbe = (time: string, heater: number): void =>
      house.at(at(time), () => Object.assign(celsius, { heater }));
    return { house, board, setProbe };
  }

  it("pauses the heating while the window is open", async () => {
    const { board, house } = await startHeating();
    house.at(at("00:20"), () => board.drive(WINDOW, "high"));
    planRefusal(house, "00:25", "heater", /blocked by rule window-open/);
    house.at(at("00:30"), () => board.drive(WINDOW, "low"));
    await house.live(at("00:40"));
    expectClockTimes(board.edgesOf(HEATER), ["00:10", "00:21", "00:30"], WITHIN_SECONDS);
  });

  it("keeps an overheated heater off until it is reset", async () => {
    const { board, house, setProbe } = await startHeating();
    setProbe("00:20", 70);
    setProbe("00:25", 30);
    house.plan(at("00:40"), () => house.call(resetDevice, { name: "heater" }));
    await house.live(at("00:45"));
    expectClockTimes(board.edgesOf(HEATER), ["00:10", "00:20", "00:40"], WITHIN_SECONDS);
  });

  it("pauses the heating while the heater's probe does not answer", async () => {
    const { board, house, setProbe } = await startHeating();
    setProbe("00:20", Number.NaN);
    setProbe("00:40", 30);
    await house.live(at("00:45"));
    expectClockTimes(board.edgesOf(HEATER), ["00:10", "00:21", "00:40"], 2 * WITHIN_SECONDS);
  });
});

describe("awning", () => {
  const [OPEN, CLOSE, ANEMOMETER] = [20, 21, 26];

  it("stays closed from the first gust until 15 minutes after the last", async () => {
    const house = new House(spring);
    const board = house.boards["pi-a"];
    const blow = (time: string, metresPerSecond: number): void => {
      const periodMs = Math.round((0.67 / metresPerSecond) * SECOND_MS);
      for (let atMs = at(time); atMs < at(time) + 10 * SECOND_MS; atMs += periodMs) {
        house.at(atMs, () => board.drive(ANEMOMETER, "low"));
        house.at(atMs + 20, () => board.drive(ANEMOMETER, "high"));
      }
    };
    board.drive(ANEMOMETER, "high");
    await house.start();
    house.plan(at("11:50"), () => house.apply("awning"));
    blow("12:10", 6);
    blow("12:20", 12);
    blow("12:30", 12);
    planRefusal(house, "12:40", "awning", /blocked by rule storm/);
    house.restart("pi-a", at("13:00"));
    await house.live(at("17:05"));
    const startsOf = (gpio: number) => board.edgesOf(gpio).filter((_, index) => index % 2 === 0);
    expectClockTimes(startsOf(CLOSE), ["12:20", "17:00"], 10);
    expectClockTimes(startsOf(OPEN), ["12:00", "12:45:10"], 10);
  });
});
