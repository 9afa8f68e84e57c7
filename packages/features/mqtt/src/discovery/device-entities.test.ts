import type { DeviceInfo, Meter } from "@pi-controller/device-model";
import { describe, expect, it } from "vitest";
import { Topics } from "../topics.ts";
import { announceDevice } from "./device-entities.ts";

function announcedUnit(unit: string, meter?: Meter): string | undefined {
  const info: DeviceInfo = {
    name: "cellar",
    displayName: "Cellar",
    node: "pi-a",
    kind: "counter",
    meter,
    channels: [{ name: "count", type: "total", unit, decimals: 0 }],
  };
  const topics = new Topics({ baseTopic: "home", discoveryPrefix: "homeassistant" });
  const device = { info, state: { status: "ok", values: {} } } as const;
  const { config } = announceDevice(topics, device, { mayOperate: false, showsNode: false });
  return /"unit_of_measurement":"(.*?)"/.exec(JSON.stringify(config))?.[1];
}

describe("the unit of a counter that is stored as it was typed", () => {
  it.each(["l", "kwh"])("stays %s, because a change would end its statistics", (unit) => {
    expect(announcedUnit(unit)).toBe(unit);
  });

  it("changes from m3 to m³, which Home Assistant takes as the same", () => {
    expect(announcedUnit("m3")).toBe("m³");
  });

  it("is corrected once the counter is set to be a meter", () => {
    expect(announcedUnit("l", "water")).toBe("L");
  });
});
