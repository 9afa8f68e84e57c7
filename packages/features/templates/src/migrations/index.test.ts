import type { ImportContext } from "@pi-controller/feature/migration";
import { MemoryDisk, MemoryEdits, memoryState } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import { migrate } from "./index.ts";

it("imports the templates and deletions that a node of 0.4.0 had accepted", async () => {
  const signed = { version: 1, signature: "signed" };
  const bench = {
    name: "bench",
    content: JSON.stringify({ name: "bench", labels: { room: "lab" } }),
    ...signed,
  };
  const disk = new MemoryDisk();
  disk.texts.set(
    "node-templates.json",
    JSON.stringify({ bench, desk: { name: "desk", content: null, ...signed } }),
  );
  const openFormer: ImportContext["openFormer"] = ({ name }, format) => {
    const file = { name, backup: { omitted: "derived" }, ifLost: "", whenFull: "refuse" } as const;
    return memoryState({ name: "old", stateFiles: { file } }, disk).open("file", format);
  };
  const ownEdits = new MemoryEdits();
  await migrate({ openFormer, ownEdits });
  expect(await ownEdits.heads("node-templates")).toHaveLength(2);
});
