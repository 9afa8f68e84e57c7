import { type SpawnSyncReturns, type StdioOptions, spawnSync } from "node:child_process";

const IS_ISOLATED = "BENCH_IS_ISOLATED";

/**
 * Runs a TypeScript program in a new network namespace that has only loopback. Home Assistant needs that because it contacts
 * the internet, and the broker because its ports are fixed. Needs root.
 */
export function runIsolated(argv: readonly string[], stdio: StdioOptions): SpawnSyncReturns<string> {
  const command = [process.execPath, ...process.execArgv, ...argv];
  const args = ["--net", "sh", "-ec", 'ip link set lo up; exec "$@"', "sh", ...command];
  return spawnSync("unshare", args, { stdio, encoding: "utf8", env: { ...process.env, [IS_ISOLATED]: "1" } });
}

/** Returns only in such a namespace. Elsewhere it runs this program again in one, and exits with its status. */
export function isolateThisProgram(): void {
  if (process.env[IS_ISOLATED] !== undefined) return;
  process.exit(runIsolated(process.argv.slice(1), "inherit").status ?? 1);
}
