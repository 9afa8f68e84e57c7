import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { comesBack } from "./systemd.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "systemd-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

it("expects to come back only from a restart with a valid configuration", async () => {
  const config = join(directory, "config.yaml");
  const sources = { argv: [`--config=${config}`], env: {} };
  const isRestarted = async () => true;
  writeFileSync(config, "port: 8080\n");
  expect(await comesBack(sources, isRestarted)).toBe(true);
  expect(await comesBack(sources, async () => false)).toBe(false);
  writeFileSync(config, "prot: 8080\n");
  expect(await comesBack(sources, isRestarted)).toBe(false);
});
