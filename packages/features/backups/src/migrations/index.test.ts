import { MemoryDisk, MemoryEdits, memoryState } from "@pi-controller/feature/testing";
import { silentLogger } from "@pi-controller/runtime";
import { expect, it } from "vitest";
import { manifest } from "../manifest.ts";
import { migrate } from "./index.ts";

const kept = { schedule: { everyHours: null, keep: 3 }, version: 2 };

it.each([
  ["imports a signed schedule as accepted", { ...kept, signature: "signed" }, 1],
  ["leaves the unsigned schedule of 0.1.0 in its file", kept, 0],
])("%s", async (_claim, before, imported) => {
  const ownEdits = new MemoryEdits();
  const disk = new MemoryDisk();
  disk.texts.set("backup-schedule", JSON.stringify({ mesh: before }));
  await migrate({
    ownEdits,
    openFormer: (_file, format) => memoryState(manifest).open("targets", format),
    logger: silentLogger,
    paths: { resetCode: "", clusterData: "", trial: "" },
    state: memoryState(manifest, disk),
  });
  expect(JSON.parse(disk.texts.get("backup-schedule") ?? "")).toEqual({ mesh: before });
  expect(await ownEdits.heads("backup-schedule")).toHaveLength(imported);
});
