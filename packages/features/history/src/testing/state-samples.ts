import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { lostHistoryFormat } from "../backup/lost-days.ts";
import type { manifest } from "../manifest.ts";
import { replicasFormat } from "../moves/replicas.ts";

const shed = { node: sampleNodeId(1), nodeName: "shed", channels: [] };

export const stateSamples: StateSamples<typeof manifest> = {
  replicas: stateSample(replicasFormat, [
    { firstDay: 20_000, series: [{ device: "door", channels: [] }] },
    { firstDay: 20_001, series: [{ device: "gate", channels: [] }] },
  ]),
  lostHistory: stateSample(lostHistoryFormat, [
    { ...shed, device: "door", changes: [{ atMs: 1_000, snapshot: { status: "ok", values: { open: 1 } } }] },
    { ...shed, device: "gate", changes: [{ atMs: 2_000, snapshot: { status: "failed", values: {} } }] },
  ]),
};
