import type { RootAccess } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { placesOf } from "./places.ts";
import { removeRun } from "./runs.ts";

const { live, state, unitFile } = placesOf("run-1");

it.each([
  ["stops a unit that is still loaded in systemd", [live, state, unitFile], ["stop", "show", "reset-failed"]],
  ["does not call systemctl once the unit is gone", [live, state], []],
])("removing a run %s", async (_name, paths, expected) => {
  const existing = new Set(paths);
  const verbs: string[] = [];
  const access: Pick<RootAccess, "exists" | "read" | "remove" | "run"> = {
    read: async () => undefined,
    exists: async (path) => existing.has(path),
    remove: async (path) => void existing.delete(path),
    async run(_program, [verb = ""]) {
      verbs.push(verb);
      return { exitCode: 0, stdout: "", stderr: "" };
    },
  };
  await removeRun(access as RootAccess, "run-1");
  expect(verbs).toEqual(expected);
  expect([existing.has(live), existing.has(state)]).toEqual([false, false]);
});
