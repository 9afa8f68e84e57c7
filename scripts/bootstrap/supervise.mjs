import { spawn } from "node:child_process";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"];
const SAME_SIGNAL_MS = 300;
const PARENT_CHECK_MS = 500;
const parent = process.ppid;

/**
 * Runs a program until it exits, and asks it to stop when this process is signalled or npm has gone.
 *
 * @param {string[]} command
 * @param {import("node:child_process").SpawnOptions} options
 * @param {"process" | "group"} target what gets the signal; `group` is for a program that does not stop its own children
 * @returns {Promise<number>} its exit code
 */
export function supervise([program, ...args], options, target = "process") {
  // Its own process group keeps the terminal from signalling the program too.
  const child = spawn(program, args, { ...options, detached: true });
  const send = (signal) => process.kill(target === "group" ? -Number(child.pid) : child.pid, signal);
  // On Ctrl-C the terminal signals this process and npm does so again, and a peer that is signalled twice exits at once.
  let signalledMs = Number.NEGATIVE_INFINITY;
  const forward = (signal) => {
    const repeated = performance.now() - signalledMs < SAME_SIGNAL_MS;
    signalledMs = performance.now();
    if (!repeated) send(signal);
  };
  for (const signal of SIGNALS) process.on(signal, forward);
  // npm forwards SIGTERM only to its shell, which dies without passing it on, and npm itself may be killed.
  const orphanCheck = setInterval(() => {
    if (process.env.npm_lifecycle_event === undefined || process.ppid === parent) return;
    clearInterval(orphanCheck);
    send("SIGTERM");
  }, PARENT_CHECK_MS);
  return new Promise((resolve) => {
    child.on("exit", (code, signal) => {
      clearInterval(orphanCheck);
      for (const each of SIGNALS) process.off(each, forward);
      resolve(code ?? (signal === "SIGINT" ? 130 : 1));
    });
  });
}
