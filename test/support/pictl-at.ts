import { execFile } from "node:child_process";
import { join } from "node:path";
import { bundleDirectory } from "../../scripts/processes.ts";
import type { Cleanup, PeerProcess } from "./peer-process.ts";

/** Runs pictl against an address with a peer's token, and gives all that it prints, whatever its exit code. */
export function pictlAt(cleanup: Cleanup, { access }: PeerProcess, url: string) {
  const env = {
    ...process.env,
    NODE: process.execPath,
    PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
    PICTL_URL: url,
    PICTL_TOKEN: access.apiToken,
    PICTL_PASSWORD: access.password,
  };
  return (...args: readonly string[]): Promise<string> =>
    new Promise((resolve) => {
      execFile(join(bundleDirectory, "pictl"), args, { env }, (_error, out, err) => resolve(out + err));
    });
}
