// `npm run workspace`: regenerates everything that follows from the package.json files, and then links the packages. That is the
// catalog of features, the list of kinds that have no feature, and TypeScript's project references.
// `--no-install` leaves out the linking; `--check` changes nothing.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { installedProgram, repositoryRoot, run } from "./processes.ts";
import { type GeneratedFile, outdatedFiles } from "./workspace/generated-files.ts";

const { values: flags } = parseArgs({
  options: { check: { type: "boolean" }, install: { type: "boolean", default: true } },
  allowNegative: true,
});
const outdated = outdatedFiles(repositoryRoot);
process.exitCode = flags.check ? report(outdated) : (await write(outdated)) || (await install());

/** @returns the exit code */
function report(files: readonly GeneratedFile[]): number {
  if (files.length === 0) return 0;
  console.error(`Out of date: ${files.map(({ path }) => path).join(", ")}. Run: npm run workspace`);
  return 1;
}

/** @returns the exit code */
async function write(files: readonly GeneratedFile[]): Promise<number> {
  if (files.length === 0) return 0;
  for (const { path, text } of files) writeFileSync(join(repositoryRoot, path), text);
  return run([installedProgram("biome"), "format", "--write", ...files.map(({ path }) => path)]);
}

/** @returns the exit code */
async function install(): Promise<number> {
  if (!flags.install) return 0;
  return run(["sh", "scripts/pnpm", "install", "--no-frozen-lockfile"]);
}
