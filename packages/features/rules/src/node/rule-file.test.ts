import { MemoryDisk, memoryState } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import { manifest } from "../manifest.ts";
import { storedRule } from "../testing/state-samples.ts";
import { rulesFormat } from "./rule-file.ts";

const rule = storedRule("warm", { thermostat: { sensor: "air", output: "heater", target: 20 } });

function fileWith(...rules: object[]) {
  const disk = new MemoryDisk();
  disk.texts.set("rules.json", JSON.stringify({ rules }));
  return { disk, file: memoryState(manifest, disk).open("rules", rulesFormat) };
}

it("exists only while there are rules", async () => {
  const { disk, file } = fileWith(rule);
  await file.load();
  expect(file.all()).toEqual([rule]);
  await file.replace([]);
  expect(disk.texts.size).toBe(0);
});

it("keeps rules from a newer version without running them", async () => {
  const newer = { ...rule, spec: { ...rule.spec, name: "newer", onlyIf: "sunset" } };
  const { disk, file } = fileWith(newer, rule);
  await file.load();
  expect(file.all()).toEqual([rule]);
  await file.replace([]);
  expect(disk.texts.get("rules.json")).toBe(JSON.stringify({ rules: [newer] }));
});
