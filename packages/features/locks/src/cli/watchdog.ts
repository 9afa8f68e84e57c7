// The process that starts a command and kills it at a deadline. It is separate from pictl, so the deadline holds from the
// command's first instruction, even if pictl is suspended or killed.
import { type ChildProcess, spawn } from "node:child_process";

export interface CommandLine {
  readonly program: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/** From pictl. The first one has the command, and later ones move the deadline. */
export interface WatchdogOrder {
  /** On `sharedClockMs()`. */
  readonly deadlineMs: number;
  readonly command?: CommandLine;
}

/** To pictl. A command that is overdue from the outset is not started, and is reported as killed. */
export type WatchdogReport =
  | { readonly type: "started"; readonly group: number }
  | { readonly type: "failed"; readonly code: string }
  | { readonly type: "overdue" }
  | { readonly type: "exited"; readonly code: number | null; readonly signal: string };

/** Source text, because pictl ships as a bundle. */
const PROGRAM = `
const { spawn } = require("node:child_process");
let group, timer;
const report = (message) => process.send(message, () => {});
const kill = (signal) => {
  try { return group !== undefined && process.kill(-group, signal); } catch { return false; }
};
const expire = () => {
  report({ type: "overdue" });
  kill("SIGKILL");
};
const start = ({ program, args, env }) => {
  const fail = ({ code }) => report({ type: "failed", code });
  try {
    group = spawn(program, args, { detached: true, env, stdio: "inherit" })
      .on("error", fail)
      .on("exit", (code, signal) => report({ type: "exited", code, signal })).pid;
    if (group !== undefined) report({ type: "started", group });
  } catch (error) {
    fail(error);
  }
};
process.on("message", ({ command, deadlineMs }) => {
  const leftMs = deadlineMs - Number(process.hrtime.bigint()) / 1e6;
  clearTimeout(timer);
  timer = setTimeout(expire, Math.max(leftMs, 0));
  if (command === undefined) return;
  if (leftMs > 0) return start(command);
  expire();
  report({ type: "exited", code: null, signal: "SIGKILL" });
});
process.on("disconnect", () => {
  kill("SIGTERM");
  setInterval(() => kill(0) || process.exit(), 100).unref();
});
`;

/** A monotonic clock that is the same in all processes, unlike `performance.now()`. */
export function sharedClockMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

/** The command inherits this process's standard streams. If the IPC channel closes, it gets SIGTERM. */
export function spawnWatchdog(): ChildProcess {
  return spawn(process.execPath, ["--input-type=commonjs", "--eval", PROGRAM], {
    detached: true,
    env: {},
    stdio: ["inherit", "inherit", "inherit", "ipc"],
  });
}
