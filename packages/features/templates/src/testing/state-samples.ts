import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import { followedFormat } from "../follower.ts";
import type { manifest } from "../manifest.ts";

export const stateSamples: StateSamples<typeof manifest> = {
  instances: stateSample(followedFormat, [
    {
      prefix: "pi-a",
      selector: { room: "lab" },
      devices: [{ name: "pi-a-led", entry: "led", digest: "digest", id: "id" }],
      rules: [],
      adoptedRules: ["pi-a-warn"],
    },
    { prefix: "pi-a", devices: [], rules: [] },
  ]),
};
