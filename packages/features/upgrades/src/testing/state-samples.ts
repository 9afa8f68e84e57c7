import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import type { manifest } from "../manifest.ts";
import { settingFormat } from "../updates/setting.ts";

const source = { address: "https://releases.example/pi-controller/", releaseKey: null };

export const stateSamples: StateSamples<typeof manifest> = {
  updateSetting: stateSample(settingFormat, [
    { source, changedAt: "2026-01-01T00:00:00.000Z", version: 1, signature: "first signature" },
    { source: null, changedAt: "2026-02-01T00:00:00.000Z", version: 2, signature: "second signature" },
  ]),
};
