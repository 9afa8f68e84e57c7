import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { damageSuffix, makeRoomForCopy } from "./damaged-copies.ts";

it("keeps only the first and the latest damaged copy of a file", async () => {
  const directory = mkdtempSync(join(tmpdir(), "damaged-copies-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const copy = (atMs: number) => `notes${damageSuffix(atMs)}`;
  const kept = ["notes", copy(1), copy(3), `other${damageSuffix(2)}`];
  for (const name of [...kept, copy(2), `${copy(2)}-wal`]) writeFileSync(join(directory, name), "");
  await makeRoomForCopy(join(directory, "notes"));
  expect(readdirSync(directory).toSorted()).toEqual(kept);
});
