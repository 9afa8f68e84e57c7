import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { LAUNCHER } from "./build.ts";

/** Starts a pictl that only prints Node's flags and its own arguments. */
function launchPictl(variables: NodeJS.ProcessEnv): string {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller launcher-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "pictl"), LAUNCHER);
  writeFileSync(join(directory, "pictl.mjs"), "console.log(...process.execArgv, ...process.argv.slice(2))");
  const env = { NODE: process.execPath, PATH: process.env["PATH"], ...variables };
  return execFileSync("sh", [join(directory, "pictl"), "status"], { encoding: "utf8", env });
}

it("starts pictl without Node's bundled roots", () => {
  expect(launchPictl({})).toContain("--use-openssl-ca status");
});

it.each([
  { NODE_USE_SYSTEM_CA: "1" },
  { NODE_OPTIONS: "--use-system-ca" },
  { NODE_OPTIONS: "--use-bundled-ca" },
])("starts pictl with %o", (variables) => {
  expect(launchPictl(variables)).toContain("status");
});
