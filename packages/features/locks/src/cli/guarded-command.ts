import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { exitCodeOfSignal } from "@pi-controller/cli-kit";
import { errorCode } from "@pi-controller/runtime";

/**
 * Reads lines of `GROUP DEADLINE`, and kills that process group at the last deadline. It is a process of its own, so the
 * deadline holds even if pictl is suspended or killed. `hrtime` is the same clock in all processes.
 */
const WATCHDOG = `
let group, timer;
const send = (signal) => { try { process.kill(-group, signal); } catch { process.exit(); } };
require("node:readline").createInterface({ input: process.stdin })
  .on("line", (line) => {
    const [id, deadlineMs] = line.split(" ").map(Number);
    group = id;
    clearTimeout(timer);
    const leftMs = deadlineMs - Number(process.hrtime.bigint()) / 1e6;
    timer = setTimeout(() => { send("SIGKILL"); process.exit(); }, Math.max(leftMs, 0));
  })
  .on("close", () => send("SIGTERM"));
`;

export interface CommandLine {
  readonly program: string;
  readonly args: readonly string[];
}

/** A command in a process group of its own, which is killed at a deadline unless that is extended. */
export class GuardedCommand {
  /** The exit code as a shell reports it. Rejects if the command cannot be started. */
  readonly exited: Promise<number>;
  readonly #child: ChildProcess;
  readonly #watchdog: ChildProcess;
  #deadlineMs = 0;

  private constructor(child: ChildProcess, watchdog: ChildProcess) {
    this.#child = child;
    this.#watchdog = watchdog;
    this.exited = once(child, "exit").then(
      ([code, signal]) => (code as number | null) ?? exitCodeOfSignal(signal as string),
    );
  }

  /** @param deadlineMs on `performance.now()` */
  static async start(
    { args, program }: CommandLine,
    env: NodeJS.ProcessEnv,
    deadlineMs: number,
  ): Promise<GuardedCommand> {
    const watchdog = spawn(process.execPath, ["--input-type=commonjs", "--eval", WATCHDOG], {
      detached: true,
      env: {},
      stdio: ["pipe", "ignore", "ignore"],
    });
    await once(watchdog, "spawn");
    // The watchdog exits once it has killed the command, so a later write may find the pipe closed.
    watchdog.stdin.on("error", () => {});
    const command = new GuardedCommand(
      spawn(program, args, { detached: true, env, stdio: "inherit" }),
      watchdog,
    );
    command.setDeadline(deadlineMs);
    return command;
  }

  get isOverdue(): boolean {
    return performance.now() >= this.#deadlineMs;
  }

  /** @param deadlineMs on `performance.now()` */
  setDeadline(deadlineMs: number): void {
    this.#deadlineMs = deadlineMs;
    if (this.#child.pid === undefined) return;
    const sharedClockMs = Number(process.hrtime.bigint()) / 1e6;
    this.#watchdog.stdin?.write(`${this.#child.pid} ${sharedClockMs + deadlineMs - performance.now()}\n`);
  }

  /** Signals the command and the processes that it has started. */
  signal(signal: NodeJS.Signals): void {
    if (this.#child.pid === undefined) return;
    try {
      process.kill(-this.#child.pid, signal);
    } catch (error) {
      if (errorCode(error) !== "ESRCH") throw error;
    }
  }

  /** Ends the watchdog. Call it when the command has exited. */
  close(): void {
    this.#watchdog.kill("SIGKILL");
    this.#watchdog.stdin?.destroy();
  }
}
