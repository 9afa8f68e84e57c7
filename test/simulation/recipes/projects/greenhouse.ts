import { MINUTE_MS } from "@pi-controller/schema";
import { expect } from "vitest";
import { DAYS, expectTimes, timeText } from "../calendar.ts";
import type { Project } from "../project.ts";
import { expectTemperature, type Sample } from "./temperatures.ts";

const [HEATER, FAN, VALVE] = [17, 27, 22];

export const greenhouse: Project<(Sample & { readonly isFanOn: boolean })[]> = {
  recipe: "greenhouse",
  prepare(house) {
    const { calendar } = house;
    const board = house.boards["pi-a"];
    const world = { celsius: 12, moisture: 45, ambient: 4 };
    const samples: (Sample & { isFanOn: boolean })[] = [];
    const heat = (fromMs: number, toMs: number) => {
      house.at(fromMs, () => Object.assign(world, { ambient: 50 }));
      house.at(toMs, () => Object.assign(world, { ambient: 4 }));
    };
    for (const day of DAYS) heat(calendar.at(day, "12:00"), calendar.at(day, "14:30"));
    heat(calendar.sunset("Tue", -120), calendar.sunset("Tue", 60));
    for (const rainy of ["Sat", "Tue"] as const)
      house.at(calendar.at(rainy, "02:00"), () => Object.assign(world, { moisture: 75 }));
    board.chips.set("bme280", () => ({ temperature: world.celsius, humidity: 60, pressure: 1_013 }));
    board.chips.set("ads1115", () => ({ a0: 2.5 - world.moisture / 80, a1: 0, a2: 0, a3: 0 }));
    house.everyMinute(() => {
      const power = 0.35 * Number(board.isOn(HEATER)) - 0.25 * Number(board.isOn(FAN));
      world.celsius += (world.ambient - world.celsius) / 60 + power;
      world.moisture += 2 * Number(board.isOn(VALVE)) - 20 / 1_440;
      samples.push({ atMs: house.nowMs, celsius: world.celsius, isFanOn: board.isOn(FAN) });
    });
    return samples;
  },
  claims: {
    "holds 12 °C at night and 18 °C by day, by the wall clock"({ calendar }, samples) {
      for (const day of DAYS) {
        expectTemperature(samples, [calendar.at(day, "00:30"), calendar.at(day, "07:00")], [11, 13.2]);
        expectTemperature(samples, [calendar.at(day, "07:45"), calendar.at(day, "11:59")], [16.8, 19]);
      }
    },
    "runs the fan while it is hot by day, and never at night"({ calendar }, samples) {
      const wrong = samples.filter(({ atMs, celsius, isFanOn }) => {
        const sinceSunsetMs = DAYS.filter((day) => atMs > calendar.sunrise(day))
          .map((day) => atMs - calendar.sunset(day))
          .at(-1);
        if (sinceSunsetMs === undefined || sinceSunsetMs > MINUTE_MS || celsius < 25.5) return isFanOn;
        const isPowerCut = atMs >= calendar.at("Sat", "14:00") && atMs <= calendar.at("Sat", "14:04");
        return sinceSunsetMs < -MINUTE_MS && celsius > 29 && !isFanOn && !isPowerCut;
      });
      expect(wrong.map(({ atMs }) => timeText(atMs))).toEqual([]);
      expectTemperature(samples, [calendar.sunset("Tue"), calendar.sunset("Tue", 60)], [29, 50]);
    },
    "waters for ten minutes at sunrise, except after rain, and carries on after a reboot"({
      boards,
      calendar,
    }) {
      const minutes = [
        ["Thu", [0, 10]],
        ["Fri", [0, 4, 4, 10]],
        ["Sun", [0, 10]],
        ["Mon", [0, 10]],
        ["Wed", [0, 10]],
      ] as const;
      const edges = minutes.flatMap(([day, offsets]) =>
        offsets.map((offset) => calendar.sunrise(day, offset)),
      );
      expectTimes(boards["pi-a"].edgesOf(VALVE), edges, MINUTE_MS / 2);
    },
  },
};
