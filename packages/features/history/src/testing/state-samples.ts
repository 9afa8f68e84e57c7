import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import type { manifest } from "../manifest.ts";
import { replicasFormat } from "../moves/replicas.ts";

export const stateSamples: StateSamples<typeof manifest> = {
  replicas: stateSample(replicasFormat, [
    { firstDay: 20_000, series: [{ device: "door", channels: [] }] },
    { firstDay: 20_001, series: [{ device: "gate", channels: [] }] },
  ]),
};
