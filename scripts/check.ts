// Static checks: types, lint rules and formatting.
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { installedProgram, nodeCommand, repositoryRoot, run, secondsSince } from "./processes.ts";

const checks = [
  { name: "workspace", command: [...nodeCommand, join(repositoryRoot, "scripts/workspace.ts"), "--check"] },
  // Each further checker would instantiate the same schemas again. Several projects are still built at once.
  { name: "types", command: [installedProgram("tsc"), "--build", "--checkers", "1"] },
  { name: "lint", command: [installedProgram("oxlint"), "--type-aware", "--quiet"] },
  { name: "reference", command: [...nodeCommand, join(repositoryRoot, "scripts/reference.ts"), "--check"] },
  { name: "format", command: [installedProgram("biome"), "check", "."] },
];

/** tsc and the type-aware lint rules are Go programs. With the default of 100, they spend much of their time collecting garbage. */
const ENVIRONMENT = { GOGC: "250", ...process.env };

/**
 * Each thread of the type-aware lint rules has a type checker of its own, which repeats much of the others' work. That only pays on
 * a core that would otherwise be idle.
 */
const LINT_BESIDE_TESTS = { GOMAXPROCS: String(Math.ceil(availableParallelism() / 2)), ...ENVIRONMENT };

/** @returns the names of the checks that failed */
export async function check({ isBesideTests = false } = {}): Promise<string[]> {
  const failed: string[] = [];
  for (const { name, command } of checks) {
    const startedMs = performance.now();
    const env = isBesideTests && name === "lint" ? LINT_BESIDE_TESTS : ENVIRONMENT;
    const code = await run(command, { env });
    console.log(`${code === 0 ? "ok" : "FAILED"}: ${name} (${secondsSince(startedMs)})`);
    if (code !== 0) failed.push(name);
  }
  return failed;
}

if (import.meta.main) {
  process.exitCode = (await check()).length === 0 ? 0 : 1;
}
