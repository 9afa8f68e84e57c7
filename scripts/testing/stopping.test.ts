import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { createInterface } from "node:readline";
import { describe, expect, it, onTestFinished } from "vitest";
import { repositoryRoot } from "../processes.ts";

/** Prints its process id, and outlasts the test. */
const WORKER = "echo $$; exec sleep 300";
const RUNNER = `
  import { run } from "./scripts/processes.ts";
  import { endChildrenWhenStopped, runInOwnSession } from "./scripts/testing/own-session.ts";
  endChildrenWhenStopped();
  for (const start of [run, runInOwnSession]) start(["sh", "-c", process.env.WORKER], { stdio: "inherit" });`;
const OPTIONS = { cwd: repositoryRoot, env: { ...process.env, NODE: process.execPath, WORKER, RUNNER } };
const STOPPABLE = "set -euo pipefail; source .ci/stoppable.sh";
const SIGNALS = ["SIGHUP", "SIGINT", "SIGTERM"] as const;

function isRunning(pid: number): boolean {
  return /^[^Z]/.test(spawnSync("ps", ["-o", "state=", String(pid)], { encoding: "utf8" }).stdout);
}

/** Runs a script until it has started two workers. */
async function start(script: string): Promise<{ shell: ChildProcess; running: () => number[] }> {
  const shell = spawn("bash", ["-c", script], { ...OPTIONS, stdio: ["ignore", "pipe", "inherit"] });
  const workers: number[] = [];
  const running = (): number[] => workers.filter(isRunning);
  onTestFinished(() => {
    for (const pid of running()) process.kill(pid);
  });
  createInterface(shell.stdout).on("line", (line) => workers.push(Number(line)));
  await expect.poll(running).toHaveLength(2);
  return { shell, running };
}

describe("the test runner", () => {
  it.each(SIGNALS)("ends its builds and tests on %s", async (signal) => {
    const { shell, running } = await start('exec setsid "$NODE" --eval "$RUNNER"');
    shell.kill(signal);
    await expect.poll(running).toEqual([]);
  });

  it("ends its builds and tests when its parent is killed", async () => {
    const { shell, running } = await start('setsid "$NODE" --eval "$RUNNER" & wait');
    shell.kill("SIGKILL");
    await expect.poll(running).toEqual([]);
  });
});

describe("the gate's shell", () => {
  it.each(SIGNALS)("ends its pipelines and sessions on %s", async (signal) => {
    const { shell, running } = await start(`${STOPPABLE}
      steps() { setsid sh -c "$WORKER" & sh -c "$WORKER" | cat; }
      run_stoppably steps`);
    shell.kill(signal);
    await expect.poll(running).toEqual([]);
  });

  it("exits with the status of the first step that fails", () => {
    const script = `${STOPPABLE}; steps() { sh -c "exit 3"; true; }; run_stoppably steps`;
    expect(spawnSync("bash", ["-c", script], OPTIONS).status).toBe(3);
  });
});
