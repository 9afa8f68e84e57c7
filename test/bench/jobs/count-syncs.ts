import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import type { Machine } from "../../support/machines/machine.ts";
import { waitFor } from "../../support/wait.ts";

const CALLS = ["fsync", "fdatasync", "sync", "syncfs", "sync_file_range"];

/** Traces all processes of the machines during `work`. @returns the file of each sync call */
export async function syncsDuring(
  machines: readonly Machine[],
  work: () => Promise<unknown>,
): Promise<string[]> {
  const pids = machines.flatMap(({ host }) =>
    execFileSync("ip", ["netns", "pids", host.namespace], { encoding: "utf8" }).trim().split("\n"),
  );
  const args = ["-f", "-y", "-e", `trace=${CALLS.join()}`, "-e", "signal=none", "-p", pids.join()];
  const strace = spawn("strace", args, { stdio: ["ignore", "ignore", "pipe"] });
  const closed = once(strace, "close");
  let trace = "";
  strace.stderr.setEncoding("utf8").on("data", (text: string) => {
    trace += text;
  });
  try {
    // A process that has ended meanwhile is named in an error.
    await waitFor("strace has attached", () => pids.every((pid) => trace.includes(pid)));
    await work();
  } finally {
    strace.kill();
    await closed;
  }
  const calls = [...trace.matchAll(new RegExp(`\\b(?:${CALLS.join("|")})\\((?:\\d+<(.*?)>)?`, "g"))];
  if (calls.length === 0) throw new Error(`strace saw no syncs: ${trace.slice(0, 1_000)}`);
  return calls.map(([, file = ""]) => file);
}
