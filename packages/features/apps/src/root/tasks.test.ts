import type { RootAccess } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { taskPlacesOf } from "./places.ts";
import { readTask } from "./tasks.ts";

const { ended, folder, unit } = taskPlacesOf("task");
const UNIT_FILE = `/run/systemd/transient/${unit}`;

it.each([
  ["is running while systemd knows its unit", [folder, UNIT_FILE], "running"],
  ["has failed once its unit is gone", [folder], "failed"],
  ["has failed once it has ended, even if systemd keeps its unit", [folder, UNIT_FILE, ended], "failed"],
])("a task without an outcome %s", async (_what, files, state) => {
  const access = { exists: async (path: string) => files.includes(path), read: async () => undefined };
  expect(await readTask(access as unknown as RootAccess, "task")).toMatchObject({ state });
});
