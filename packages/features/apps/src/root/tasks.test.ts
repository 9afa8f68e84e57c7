import type { RootAccess } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import type { AppTask } from "./inputs.ts";
import { taskPlacesOf } from "./places.ts";
import { readTask, startTask } from "./tasks.ts";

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

it("a killed task is started again under another name while systemd keeps its unit", async () => {
  const files = new Map([folder, UNIT_FILE, ended].map((path) => [path, ""]));
  const commands: string[] = [];
  const access = {
    exists: async (path: string) => files.has(path),
    read: async (path: string) => files.get(path),
    write: async (path: string, content: string) => void files.set(path, content),
    remove: async () => void files.delete(ended),
    async run(program: string, [first = ""]: readonly string[]) {
      commands.push(`${program} ${first}`);
      if (program === "systemd-run") files.set(`/run/systemd/transient/${first.replace("--unit=", "")}`, "");
      return { exitCode: 0, stdout: "", stderr: "" };
    },
  } as unknown as RootAccess;
  await startTask(access, "task", { kind: "remove", app: "wiki", deleteData: false });
  files.delete(UNIT_FILE);
  expect(commands).not.toContain(`systemd-run --unit=${unit}`);
  expect(commands).not.toContain("systemctl stop");
  expect(await readTask(access, "task")).toMatchObject({ state: "running" });
});

it("a task is marked as ended even if its pod cannot be thawed", async () => {
  const args: string[] = [];
  const access = {
    exists: async (path: string) => path !== folder,
    remove: async () => {},
    write: async () => {},
    async run(_program: string, more: readonly string[]) {
      args.push(...more);
      return { exitCode: 0, stdout: "", stderr: "" };
    },
  };
  const task = { kind: "cluster-backup", source: { pod: "pod" } } as AppTask;
  await startTask(access as unknown as RootAccess, "task", task);
  expect(args.filter((arg) => arg.includes("ExecStopPost"))).toEqual([
    expect.stringMatching(/ExecStopPost=-.* thaw pod$/),
    expect.stringContaining(ended),
  ]);
});
