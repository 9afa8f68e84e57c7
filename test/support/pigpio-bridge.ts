import { type ChildProcess, spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { bundleDirectory } from "../../scripts/processes.ts";
import type { Cleanup, PeerProcess } from "./peer-process.ts";
import { waitFor } from "./wait.ts";

export interface RunningBridge {
  readonly port: number;
  readonly child: ChildProcess;
  /** The bridge's output so far, on both streams. */
  output(): string;
}

/** Runs the built `pictl pins pigpiod` on a free port, logged in at `peer`. @param args such as `["pi-b", "--pins", "17"]` */
export async function startBridge(
  cleanup: Cleanup,
  peer: PeerProcess,
  args: readonly string[],
): Promise<RunningBridge> {
  const directory = cleanup.temporaryDirectory();
  const config = join(directory, "config.json");
  const login = { urls: [peer.url], rootCertificate: null, userName: "admin", tokenExpiresAt: "" };
  const contexts = { test: { ...login, token: peer.access.apiToken } };
  writeFileSync(config, JSON.stringify({ current: "test", contexts }), { mode: 0o600 });
  const child = spawn(
    process.execPath,
    [join(bundleDirectory, "pictl.mjs"), "pins", "pigpiod", ...args, "--port", "0"],
    {
      env: { ...process.env, PICTL_CONFIG: config, XDG_CACHE_HOME: directory },
    },
  );
  cleanup.add(() => child.kill("SIGKILL"));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => {
      output += text;
    });
  }
  const portOf = () => /localhost:(\d+)\n/.exec(output)?.[1];
  await waitFor("the bridge listens", () => portOf() !== undefined || child.exitCode !== null);
  if (portOf() === undefined) throw new Error(`The bridge did not start:\n${output}`);
  return { port: Number(portOf()), child, output: () => output };
}
