import { type StateSamples, secretsSample, stateSample } from "@pi-controller/feature/testing";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { clusterKeysFormat } from "../clusters/cluster-restores.ts";
import type { manifest } from "../manifest.ts";
import { lostHistoryFormat } from "../migrations/lost-nodes.ts";
import { moveFormat, type PendingRestore, pendingRestoreFormat } from "../pending-restore.ts";
import { type Progress, progressFormat } from "../rekeying/progress.ts";
import { restoreContentFormat } from "../restoring/content.ts";
import { scheduleFormat } from "../schedule.ts";

const at = new Date(0).toISOString();
const node = sampleNodeId(1);
const schedule = { everyHours: 24, keep: 14 };
const move = { mesh: "new mesh", formerNode: node, name: "shed" };
const progress: Progress = { startedAt: at, remaining: [], tasks: [], nodes: [], parts: {} };
const content = {
  mesh: "new mesh",
  source: { sha256: "a".repeat(64), stolen: false, signature: "signature" },
  layers: [],
  remarks: [],
  token: "pic_first",
};
const restore: PendingRestore = {
  mesh: "new mesh",
  from: { meshName: "home", madeAt: at, nodes: [] },
  replaces: null,
  lost: [],
  clusters: [],
  schedule,
  kit: { recipient: "age1", createdAt: at, createdBy: "ada", signature: "signature" },
  settings: [],
};

export const stateSamples: StateSamples<typeof manifest> = {
  restored: stateSample(pendingRestoreFormat, [restore, { ...restore, replaces: "shed" }]),
  restoreContent: stateSample(restoreContentFormat, [content, { ...content, token: "pic_token" }]),
  move: stateSample(moveFormat, [move, { ...move, stop: { by: "ada", reason: "smoke" } }]),
  lostHistory: stateSample(lostHistoryFormat, [
    { node, device: "door" },
    { node, device: "gate" },
  ]),
  rekeying: stateSample(progressFormat, [
    progress,
    { ...progress, nodes: [{ id: node, name: "shed", isChosen: true }] },
  ]),
  targets: secretsSample,
  schedule: stateSample(scheduleFormat, [{ schedule }, { schedule: { everyHours: null, keep: 2 } }]),
  clusterKeys: stateSample(clusterKeysFormat, [`${"A".repeat(22)}==`, `${"Q".repeat(22)}==`]),
};
