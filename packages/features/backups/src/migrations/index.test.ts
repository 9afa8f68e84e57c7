import { MemoryDisk, memoryState } from "@pi-controller/feature/testing";
import { silentLogger } from "@pi-controller/runtime";
import { expect, it } from "vitest";
import { manifest } from "../manifest.ts";
import { migrate } from "./index.ts";

const kept = { schedule: { everyHours: null, keep: 3 }, version: 2 };

it.each([
  ["gives the schedule of 0.1.0 an empty signature", kept, { ...kept, signature: "" }],
  ["keeps a signed schedule", { ...kept, signature: "signed" }, { ...kept, signature: "signed" }],
  ["keeps an entry that it cannot read", { future: true }, { future: true }],
])("%s", async (_claim, before, after) => {
  const disk = new MemoryDisk();
  disk.texts.set("backup-schedule", JSON.stringify({ mesh: before }));
  await migrate({
    logger: silentLogger,
    paths: { resetCode: "", clusterData: "", trial: "" },
    state: memoryState(manifest, disk),
  });
  expect(JSON.parse(disk.texts.get("backup-schedule") ?? "")).toEqual({ mesh: after });
});
