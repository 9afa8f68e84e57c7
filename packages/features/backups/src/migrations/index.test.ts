import { stateValue } from "@pi-controller/feature/state";
import { MemoryDisk, MemoryEdits, memoryState } from "@pi-controller/feature/testing";
import { silentLogger } from "@pi-controller/runtime";
import { expect, it } from "vitest";
import * as z from "zod";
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

it("gives a restore that 0.4.0 has begun its list of machines", async () => {
  const state = memoryState(manifest);
  const files = (["restored", "restoreContent"] as const).map((name) =>
    state.open(name, stateValue(z.unknown())),
  );
  const parts = { nodes: [{ name: "printer" }] };
  await files[0]?.set({ schedule: kept.schedule, parts });
  await files[1]?.set({ layers: [{ parts }] });
  await migrate({
    ownEdits: new MemoryEdits(),
    openFormer: (_file, format) => memoryState(manifest).open("targets", format),
    logger: silentLogger,
    paths: { resetCode: "", clusterData: "", trial: "" },
    state,
  });
  const migrated = { parts: { machines: parts.nodes } };
  expect(await state.open("restored", stateValue(z.unknown())).read()).toMatchObject(migrated);
  expect(await state.open("restoreContent", stateValue(z.unknown())).read()).toMatchObject({
    layers: [migrated],
  });
});
