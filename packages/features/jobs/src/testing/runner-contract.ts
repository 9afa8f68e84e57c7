// The tests that every adapter of `Runner` must pass.
import { describe, expect, it } from "vitest";
import { DEADLINE_MARGIN_MS, type Program, type Runner, type RunRequest } from "../runner/runner.ts";

/** A machine behind one adapter. Tests share it, and each uses its own run ids. */
export interface RunnerUnderTest {
  readonly runner: Runner;
  /** Creates the runner of a peer that has restarted. */
  readonly restart: () => Runner;
  /** The peer's monotonic time. */
  readonly monotonic: () => number;
  /** Awaits work that takes time, and advances a virtual clock meanwhile. */
  readonly settle: <T>(work: Promise<T>) => Promise<T>;
  /** A program that runs these commands in a shell. */
  readonly shell: (commands: string) => Program;
}

/** The only commands that the contract runs, so that a simulated runner can know them. */
export const contractCommands = {
  fail: "echo out; echo err >&2; exit 3",
  serve: "echo ready; exec sleep 600",
} as const;

export const RUN_WITHIN_MS = 60_000;
let runs = 0;

export function newRunId(): string {
  return `test-${process.pid}-${++runs}`;
}

/** Reads a run's output to its end, or until standard output matches `until`. */
export async function outputOf(runner: Runner, id: string, until?: RegExp) {
  const output = { stdout: "", stderr: "", skippedBytes: 0, cursor: 0 };
  for (;;) {
    const page = await runner.readOutput(id, output.cursor, RUN_WITHIN_MS);
    for (const { data, stream } of page.chunks) output[stream] += Buffer.from(data).toString();
    output.skippedBytes += page.skippedBytes;
    output.cursor = page.cursor;
    if (page.isEnd || until?.test(output.stdout)) return output;
  }
}

export function describeRunnerContract(name: string, machine: () => RunnerUnderTest): void {
  /** Starts a run that does not end by itself, and waits until it has printed. */
  async function serve(request: Partial<RunRequest> = {}): Promise<string> {
    const { runner, settle, shell } = machine();
    const id = newRunId();
    await runner.start({ id, program: shell(contractCommands.serve), ...request });
    expect(await settle(outputOf(runner, id, /ready/))).toMatchObject({ stdout: "ready\n" });
    return id;
  }

  describe(`the Runner contract: ${name}`, { timeout: RUN_WITHIN_MS }, () => {
    it("runs a program once, and keeps its exit code and output until it is removed", async () => {
      const { restart, runner, settle, shell } = machine();
      const request = { id: newRunId(), program: shell(contractCommands.fail) };
      const { id } = request;
      await Promise.all([runner.start(request), runner.start(request)]);
      expect(await settle(runner.wait(id))).toEqual({ exitCode: 3, signal: null, reason: "exited" });

      const restarted = restart();
      await restarted.start({ id, program: shell(contractCommands.serve) });
      expect(await restarted.wait(id)).toMatchObject({ exitCode: 3 });
      expect(await outputOf(restarted, id)).toEqual({
        stdout: "out\n",
        stderr: "err\n",
        skippedBytes: 0,
        cursor: 8,
      });
      expect(await restarted.storedBytes(id)).toBeGreaterThanOrEqual(8);
      expect(await restarted.list()).toContain(id);

      await restarted.remove(id);
      expect(await restarted.list()).not.toContain(id);
      expect(await restarted.storedBytes(id)).toBe(0);
    });

    it("lets a restarted peer follow and stop a run", async () => {
      const id = await serve();
      const restarted = machine().restart();
      const { chunks, cursor } = await restarted.readOutput(id, 2, 0);
      expect(chunks.map(({ data }) => Buffer.from(data).toString())).toEqual(["ady\n"]);
      expect(await restarted.readOutput(id, cursor, 0)).toEqual({
        chunks: [],
        cursor,
        skippedBytes: 0,
        isEnd: false,
      });
      await restarted.stop(id);
      expect(await machine().settle(restarted.wait(id))).toMatchObject({ reason: "stopped" });
    });

    it("forwards a signal to the run", async () => {
      const { runner, settle } = machine();
      const id = await serve();
      await runner.signal(id, "SIGINT");
      const { exitCode, reason, signal } = await settle(runner.wait(id));
      // podman reports a signal as a shell does.
      expect([reason, signal ?? exitCode]).toEqual(["exited", expect.toBeOneOf(["SIGINT", 130])]);
    });

    it("ends a run at its time limit", async () => {
      const { runner, settle, shell } = machine();
      const id = newRunId();
      await runner.start({ id, program: shell(contractCommands.serve), timeLimitMs: 50 });
      expect(await settle(runner.wait(id))).toMatchObject({ reason: "time-limit" });
    });

    it("kills a run at its most recently set deadline", async () => {
      const { monotonic, runner, settle } = machine();
      const id = await serve({ deadlineMs: monotonic() + 10 * RUN_WITHIN_MS });
      await runner.extend(id, monotonic() + DEADLINE_MARGIN_MS + 50);
      expect(await settle(runner.wait(id))).toMatchObject({ reason: "deadline" });
    });

    it("does not start a run whose deadline is too close", async () => {
      const { monotonic, runner, settle, shell } = machine();
      const id = newRunId();
      await runner.start({ id, program: shell(contractCommands.fail), deadlineMs: monotonic() });
      expect(await settle(runner.wait(id))).toMatchObject({ exitCode: null, reason: "deadline" });
      expect(await outputOf(runner, id)).toMatchObject({ stdout: "" });
    });

    it("can abort a wait, and remove a run that is still running", async () => {
      const { runner, settle } = machine();
      const id = await serve();
      const abort = new AbortController();
      const waiting = runner.wait(id, abort.signal);
      abort.abort(new Error("The peer is stopping"));
      await expect(waiting).rejects.toThrow("The peer is stopping");
      await settle(runner.remove(id));
      expect(await runner.list()).not.toContain(id);
    });

    it("treats an unknown run as lost", async () => {
      const { monotonic, runner } = machine();
      const id = newRunId();
      await Promise.all([runner.stop(id), runner.signal(id, "SIGINT"), runner.extend(id, monotonic())]);
      expect(await runner.wait(id)).toEqual({ exitCode: null, signal: null, reason: "lost" });
      expect(await runner.readOutput(id, 0, RUN_WITHIN_MS)).toMatchObject({ chunks: [], isEnd: true });
      expect(await runner.outputFiles(id)).toEqual([]);
    });

    it("refuses root unless the machine allows it", async () => {
      const { runner, shell } = machine();
      const request = { id: newRunId(), program: shell(contractCommands.fail), asRoot: true };
      expect(await runner.capabilities()).toMatchObject({ allowsRoot: false });
      await expect(runner.start(request)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
      expect(await runner.list()).not.toContain(request.id);
    });
  });
}
