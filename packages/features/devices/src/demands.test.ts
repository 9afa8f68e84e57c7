import type { Demand } from "@pi-controller/device-model";
import { expect, it, vi } from "vitest";
import { Demands } from "./demands.ts";

const holding: Demand = { type: "holding" };

it("replays each current demand once, the thermostat's first", () => {
  const [demands, listener] = [new Demands(), vi.fn()];
  const heat = { type: "thermostat", value: "on" } as Demand;
  demands.set("pump", "motion", holding);
  demands.set("pump", "climate", heat);
  demands.set("pump", "ended", holding);
  demands.set("pump", "ended", undefined);
  demands.follow("pump", listener);
  expect(listener.mock.calls).toEqual([
    ["climate", heat],
    ["motion", holding],
  ]);
});

it("reports only changes, and none once it is frozen or no longer followed", () => {
  const [demands, listener] = [new Demands(), vi.fn()];
  demands.follow("pump", listener);
  demands.follow("fan", listener)();
  for (const output of ["pump", "pump", "fan"]) demands.set(output, "motion", { ...holding });
  demands.freeze();
  demands.set("pump", "motion", undefined);
  expect(listener.mock.calls).toEqual([["motion", holding]]);
});

it("passes the demands for a former name on to a renamed output, until another device takes that name", () => {
  const demands = new Demands();
  const seen: unknown[] = [];
  demands.follow("pump", (_rule, demand) => seen.push(demand?.type));
  demands.rename("pump", "well");
  demands.set("pump", "water", { type: "standing", value: "on" });
  demands.follow("pump", () => {});
  demands.set("pump", "water", { type: "suspended" });
  expect(seen).toEqual(["standing", undefined]);
});
