import { expect, it } from "vitest";
import { readLocation } from "./location.ts";

it.each([
  ["52.52, 13.41", 52.52, 13.41],
  ["52,52 13,41", 52.52, 13.41],
  ["52,52, 13,41", 52.52, 13.41],
  ["52,52,13,41", 52.52, 13.41],
  ["(52.520008,13.404954)", 52.52, 13.4],
  ["52°31'N 13°24'E", 52.52, 13.4],
  ["33° 52′ 4″ S, 151° 12′ 36″ E", -33.87, 151.21],
  ["−33.87;\u00a0151.21 ", -33.87, 151.21],
  ["n 40.71 w 74.01", 40.71, -74.01],
  ["74.01W 40.71N", 40.71, -74.01],
  ["51.48, -0.001", 51.48, 0],
])("reads the location %s", (typed, latitude, longitude) => {
  expect(readLocation(typed)).toEqual({ latitude, longitude });
});

it.each([
  "",
  "Berlin",
  "52.52",
  "52,52",
  "52,5,13",
  "91, 0",
  "0, 181",
  "52N 13N",
  "-33S 151E",
  "52°61'N 13°E",
])("refuses the location “%s”", (typed) => {
  expect(readLocation(typed)).toBeUndefined();
});
