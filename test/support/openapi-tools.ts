import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { cacheDirectory } from "./build-cache.ts";

/** Has the programs of test/openapi/requirements.txt, and their Python. `.ci/run system` installs them. */
export const openApiTools = join(cacheDirectory, "programs", "openapi", "bin");
export const openApiFixtures = join(import.meta.dirname, "../openapi");

export function openApiToolsMissing(): string | undefined {
  return existsSync(join(openApiTools, "schemathesis"))
    ? undefined
    : "needs openapi-python-client and Schemathesis (see python_packages in .ci/run)";
}

/** Runs a command that finds those programs on its PATH. @returns all its output, whether or not it has succeeded */
export function runWithTools(
  [program = "", ...args]: readonly string[],
  cwd: string,
  variables: Readonly<Record<string, string>> = {},
): Promise<{ readonly succeeded: boolean; readonly output: string }> {
  const env = {
    ...process.env,
    ...variables,
    PATH: `${openApiTools}:${process.env.PATH}`,
    PYTHONDONTWRITEBYTECODE: "1",
  };
  return new Promise((resolve) =>
    execFile(program, args, { cwd, env, maxBuffer: Infinity }, (error, stdout, stderr) =>
      resolve({ succeeded: error === null, output: stdout + stderr }),
    ),
  );
}
