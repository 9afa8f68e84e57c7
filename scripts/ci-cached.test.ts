import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { repositoryRoot } from "./processes.ts";

/** Only root can give a file away. */
const OWNER = process.getuid?.() === 0 ? 4321 : process.getuid?.();
const FILL_CACHES = `mkdir -p "$pnpm_config_store_dir" knative kubernetes-tools machine programs
  install --mode=4750 --owner=${OWNER} /dev/null machine/sudo`;

let checkout: string;

beforeEach(() => {
  checkout = mkdtempSync(join(tmpdir(), "pi-controller-ci-cached-"));
  cpSync(join(repositoryRoot, ".ci/cached"), join(checkout, ".ci/cached"));
});
afterEach(() => rmSync(checkout, { recursive: true }));

/** Runs a script in the cache folder of a new home, as on a new runner. */
function runCached(script: string): { status: number | null; output: string } {
  const { status, stdout, stderr } = spawnSync(
    join(checkout, ".ci/cached"),
    ["sh", "-ec", `cd ~/.cache/pi-controller; ${script}`],
    { env: { PATH: process.env.PATH, HOME: mkdtempSync(join(checkout, "home-")) }, encoding: "utf8" },
  );
  return { status, output: stdout + stderr };
}

const archives = (): string[] => readdirSync(join(checkout, ".ci-cache"));

describe(".ci/cached", () => {
  it("restores files with their owners and modes", () => {
    runCached(FILL_CACHES);
    expect(runCached("stat --printf='%u %a' machine/sudo")).toEqual({ status: 0, output: `${OWNER} 4750` });
  });

  it("packs only the archives that were not restored", () => {
    runCached(FILL_CACHES);
    rmSync(join(checkout, ".ci-cache/dependencies.tar"));
    runCached(FILL_CACHES);
    expect(archives()).toEqual(["dependencies.tar"]);
  });

  it("packs nothing after a command that fails", () => {
    expect(runCached(`${FILL_CACHES}; exit 3`).status).toBe(3);
    expect(archives()).toEqual([]);
  });
});
