import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { WritableDocument } from "@pi-controller/document";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { expect, it } from "vitest";
import { TakeRestored, writeRestored } from "./restored.ts";

it("takes nothing of a restore that was cut off into the mesh that a node joined later", async () => {
  const directory = mkdtempSync(join(tmpdir(), "restored-"));
  const path = join(directory, "restored.json");
  const at = new Date().toISOString();
  await writeRestored(path, {
    mesh: "the one that never began",
    from: { meshName: "home", madeAt: at },
    replaces: null,
    nodes: [],
    reservations: [],
    clusters: [],
    schedule: { everyHours: 24, keep: 14 },
    kit: { recipient: "age1", createdAt: at, createdBy: "ada", signature: "" },
    settings: [],
  });
  const never = () => Promise.reject(new Error("Nobody has asked for that"));
  let isAsked = false;
  const take = new TakeRestored(
    {
      mesh: { transact: never } as unknown as WritableDocument,
      source: { describe: () => ({ id: "the one that it joined", name: "home" }) },
      lostNodes: { replaceWithSelf: never },
      schedule: { restore: never },
      putBack: async () => {
        isAsked = true;
      },
      clock: systemClock(),
      logger: silentLogger,
    },
    { path },
  );
  await take.start();
  await take.stop();
  expect([isAsked, existsSync(path)]).toEqual([false, false]);
  rmSync(directory, { recursive: true, force: true });
});
