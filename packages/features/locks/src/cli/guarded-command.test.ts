import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { GuardedCommand } from "./guarded-command.ts";
import { isGroupRunning } from "./process-group.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "pi-controller-guarded-"));
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(directory, { recursive: true });
});

/** A shell command that ignores signals, records its group and the watchdog, and runs until the file `stop` exists. */
const STUBBORN = `trap '' INT TERM; echo $$ $PPID > pids; until [ -e stop ] || [ ! -e pids ]; do sleep 0.05; done`;

function start(program: string, args: readonly string[], leftMs = 600_000) {
  const problems: string[] = [];
  const command = new GuardedCommand(
    { program, args, env: { PATH: process.env.PATH } },
    { graceMs: 0, onProblem: (text) => problems.push(text) },
  );
  return { command, problems, ended: command.run(performance.now() + leftMs) };
}

const startShell = (script: string, leftMs?: number) =>
  start("sh", ["-c", `cd "$0"; ${script}`, directory], leftMs);

async function recordedPids(): Promise<{ group: number; watchdog: number }> {
  const read = () => readFileSync(join(directory, "pids"), "utf8");
  await expect.poll(read, { timeout: 60_000 }).toMatch(/\n$/);
  const [group, watchdog] = read().split(" ");
  return { group: Number(group), watchdog: Number(watchdog) };
}

it.each([
  ["sh", 42, []],
  ["/no/such/program", 127, ["Cannot run /no/such/program: not found"]],
  ["/dev/null", 126, ["Cannot run /dev/null: permission denied"]],
])("reports the exit code of %s as a shell does", async (program, code, expected) => {
  const { ended, problems } = start(program, ["-c", "exit 42"]);
  expect(await ended).toBe(code);
  expect(problems).toEqual(expected);
});

it("delivers a signal that arrives before the command has started", async () => {
  const { command, ended } = start("sleep", ["300"]);
  command.signal("SIGTERM");
  expect(await ended).toBe(143);
});

it("does not start a command after its deadline", async () => {
  const { command, ended } = startShell("touch ran", 0);
  await Promise.all([command.overdue, ended]);
  expect(existsSync(join(directory, "ran"))).toBe(false);
});

it("kills the command at its deadline", async () => {
  const { command, ended } = startShell(STUBBORN);
  await recordedPids();
  command.setDeadline(performance.now());
  await command.overdue;
  expect(await ended).toBe(137);
});

it("kills children that survive the signal that ends the command", async () => {
  const { command, ended } = startShell(`(${STUBBORN}) & wait`);
  const { group } = await recordedPids();
  command.signal("SIGTERM");
  expect(await ended).toBe(143);
  expect(isGroupRunning(group)).toBe(false);
});

it("kills the command if its watchdog dies", async () => {
  const { command, ended } = startShell(STUBBORN);
  const { group, watchdog } = await recordedPids();
  const kill = vi.spyOn(process, "kill");
  command.signal("SIGCONT");
  await expect.poll(() => kill.mock.calls).toContainEqual([-group, "SIGCONT"]);
  process.kill(watchdog, "SIGKILL");
  expect(await ended).toBe(137);
  expect(isGroupRunning(group)).toBe(false);
});

it("warns about and waits for processes that it is not allowed to signal", async () => {
  const kill = process.kill.bind(process);
  vi.spyOn(process, "kill").mockImplementation((pid, signal) => {
    kill(pid, 0);
    throw Object.assign(new Error(`kill ${signal}`), { code: "EPERM" });
  });
  const { ended, problems } = startShell(`(${STUBBORN}) & exit 3`);
  const onEnded = vi.fn();
  void ended.then(onEnded);
  const { group } = await recordedPids();
  await expect.poll(() => problems.at(-1)).toContain(`Cannot send SIGKILL to process group ${group}`);
  expect(isGroupRunning(group)).toBe(true);
  expect(onEnded).not.toHaveBeenCalled();
  writeFileSync(join(directory, "stop"), "");
  expect(await ended).toBe(3);
});
