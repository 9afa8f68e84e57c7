import type { EmergencyStop, StopList } from "@pi-controller/pins/contract";
import { describe, expect, it } from "vitest";
import { activeStops, isStopped, stopAnnouncement, stopCause } from "./active-stops.ts";

const stopAt = (id: string, minute: number, changes: Partial<EmergencyStop> = {}): EmergencyStop => ({
  id,
  cause: "user",
  by: "ann",
  reason: "",
  since: `2026-11-21T05:0${minute}:00.000Z`,
  ...changes,
});
const list: StopList = {
  mesh: [stopAt("m2", 4), stopAt("m1", 3)],
  nodes: [
    { node: "12D3KooWtest0002", nodeName: "pi-b", stops: [stopAt("b", 2, { cause: "under-voltage" })] },
    { node: "12D3KooWtest0001", nodeName: "pi-a", stops: [stopAt("a", 1, { reason: "smoke" })] },
  ],
  unconfirmed: [],
  unprotected: [],
};

describe("activeStops", () => {
  it("lists mesh-wide stops first, then the oldest", () => {
    expect(activeStops(list).map(({ id }) => id)).toEqual(["m1", "m2", "a", "b"]);
  });
});

describe("isStopped", () => {
  it("is true for every node during a mesh-wide stop, and otherwise only for stopped nodes", () => {
    expect(isStopped(list, "12D3KooWtest0009")).toBe(true);
    const single = { ...list, mesh: [] };
    expect(isStopped(single, "12D3KooWtest0009")).toBe(false);
    expect(isStopped(single, "12D3KooWtest0002")).toBe(true);
  });
});

describe("stopCause", () => {
  it("names the person, or what went wrong", () => {
    const causes = (["user", "under-voltage", "over-temperature"] as const).map((cause) =>
      stopCause({ cause, by: "ann" }),
    );
    expect(causes).toEqual(["ann", "under-voltage", "overheating"]);
  });
});

describe("stopAnnouncement", () => {
  it("describes each stop with its reason, and is empty if there are none", () => {
    expect(stopAnnouncement(activeStops({ ...list, mesh: [] }))).toBe(
      "Emergency stop of the outputs of pi-a by ann: smoke. Emergency stop of the outputs of pi-b by under-voltage.",
    );
    expect(stopAnnouncement([])).toBe("");
  });
});
