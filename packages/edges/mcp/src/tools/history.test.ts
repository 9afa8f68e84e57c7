import { familyRules } from "@pi-controller/devices/contract";
import { getDeviceHistory, listDeviceChanges } from "@pi-controller/history/contract";
import { expect, it } from "vitest";
import { startEdge } from "../testing/test-edge.ts";

const at = (hour: number) => new Date(hour * 3_600_000).toISOString();

it("tells a family member a device's changes, and when it was coldest", async () => {
  const { connect, standIn } = await startEdge();
  const channel = { name: "temperature", type: "gauge", unit: "°C", decimals: 1 } as const;
  const channels = [{ ...channel, min: [4, 2], mean: [5, 3], max: [6, 4] }];
  standIn(getDeviceHistory, () => ({ node: "a", since: at(0), until: at(2), stepSeconds: 3_600, channels }));
  const failure = { at: at(1), status: "failed", values: {}, text: "Failed", seconds: 30 };
  standIn(listDeviceChanges, () => ({ node: "a", items: [failure], nextCursor: null }));
  const { call } = await connect({ rules: familyRules(["air"]) });
  expect((await call("read_device_history", { name: "air" })).data).toMatchObject({
    readings: { channels: [{ lowest: `2.0 °C at ${at(1)}`, highest: `6.0 °C at ${at(0)}` }] },
    changes: [{ text: "Failed", seconds: 30 }],
  });
});
