import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import { appliedFormat } from "../changes/follower.ts";
import type { DeviceSettings } from "../contract/index.ts";
import { definitionsFormat } from "../local/definitions.ts";
import { statesFormat } from "../local/saved-states.ts";
import type { manifest } from "../manifest.ts";
import type { DeviceRecord } from "../records.ts";
import { reportKeysFormat } from "../report-urls.ts";
import { snapshotsFormat } from "../snapshots/inheritance.ts";

const since = new Date(0).toISOString();
const at = { wallMs: 0, bootId: "first", uptimeMs: 9_000 };
const trip = { cause: "time-limit", text: "tripped because it reached its time limit", since };

function relay(name: string, gpio: number, settings: Partial<DeviceSettings> = {}): DeviceRecord {
  return {
    id: String(gpio).padStart(26, "0"),
    name,
    revision: 1,
    settings: { kind: "switch", gpio, ...settings },
    channels: [{ name: "on", type: "binary", unit: "", decimals: 0 }],
    resource: `GPIO${gpio}`,
  };
}

export const stateSamples: StateSamples<typeof manifest> = {
  appliedChanges: stateSample(appliedFormat, [
    { version: 1, digest: "first", result: '{"before":"seen","after":"none"}' },
    { version: 2, digest: "second", result: '{"before":"none","after":"made"}' },
  ]),
  definitions: stateSample(definitionsFormat, [
    relay("lamp", 17),
    { ...relay("heater", 18, { maxOnSeconds: 600 }), protection: { rules: ["too-hot"], trip } },
    relay("up", 22, { interlock: "motor" }),
  ]),
  reportKeys: stateSample(reportKeysFormat, [
    {
      device: "1".repeat(26),
      sha256: "a".repeat(64),
      createdBy: "ada",
      userId: "user-ada",
      createdAt: since,
    },
    { device: "2".repeat(26), sha256: "b".repeat(64), createdBy: "kim", userId: null, createdAt: since },
  ]),
  snapshots: stateSample(snapshotsFormat, [
    {
      cause: "restart",
      writtenAtMs: 1_000,
      snapshots: { "rule/fan": { data: { dueMs: 60_000 }, clockOffsetMs: 500, at } },
    },
    {
      cause: "reboot",
      writtenAtMs: 1_000,
      snapshots: { "rule/lawn": { data: { dueMs: 30_000 }, clockOffsetMs: 700, at } },
    },
  ]),
  states: stateSample(statesFormat, [
    { trip },
    { counter: { pulses: 1_200, startCount: 35, unitsPerPulse: 1, unit: "L", baseline: 35 } },
  ]),
};
