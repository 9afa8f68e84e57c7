import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import { checkpointFormat } from "../forwarding/checkpoint.ts";
import type { manifest } from "../manifest.ts";

const cursor = `${"a".repeat(32)}.1f.${"b".repeat(32)}.2e.3d.4c`;

export const stateSamples: StateSamples<typeof manifest> = {
  checkpoint: stateSample(checkpointFormat, [{ cursor }, { cursor: cursor.replace(".1f.", ".2f.") }]),
};
