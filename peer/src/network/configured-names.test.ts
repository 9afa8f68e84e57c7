import { expect, it } from "vitest";
import { configuredNames } from "./configured-names.ts";

it.each([
  ["https://Pi.example.org:8443/pi", ["pi.example.org"]],
  ["https://192.0.2.7", []],
  ["", []],
])("takes from the public URL %j the names %j", (publicUrl, names) => {
  expect(configuredNames({ hostName: [], publicUrl })).toEqual(names);
});
