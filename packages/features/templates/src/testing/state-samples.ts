import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import { followedFormat } from "../follower.ts";
import type { manifest } from "../manifest.ts";
import { templatesFormat } from "../templates.ts";

const signed = { version: 1, signature: "signed" };

export const stateSamples: StateSamples<typeof manifest> = {
  templates: stateSample(templatesFormat, [
    { name: "bench", content: JSON.stringify({ name: "bench", labels: { room: "lab" } }), ...signed },
    { name: "desk", content: null, ...signed },
  ]),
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
