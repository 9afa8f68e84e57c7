import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@pi-controller/runtime";
import { afterEach, beforeEach, expect, it } from "vitest";
import { AcceptedSignatures } from "./user-signatures.ts";

const ONE = "1".repeat(64);
const OTHER = "2".repeat(64);
const yes = async () => true;
const no = async () => false;

let directory: string;
let path: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "accepted-"));
  path = join(directory, "accepted-signatures");
});
afterEach(() => rmSync(directory, { recursive: true }));

it("remembers only verified signatures, even after a restart", async () => {
  const accepted = new AcceptedSignatures(path, silentLogger);
  expect(await accepted.isGood(ONE, no)).toBe(false);
  expect(await Promise.all([accepted.isGood(ONE, yes), accepted.isGood(OTHER, no)])).toEqual([true, false]);
  expect(await accepted.isGood(ONE, no)).toBe(true);
  expect(statSync(path).mode & 0o777).toBe(0o600);
  const restarted = new AcceptedSignatures(path, silentLogger);
  expect([await restarted.isGood(ONE, no), await restarted.isGood(OTHER, no)]).toEqual([true, false]);
});

it("tolerates an unwritable or damaged file", async () => {
  const nowhere = new AcceptedSignatures(join(directory, "none", "file"), silentLogger);
  expect(await nowhere.isGood(ONE, yes)).toBe(true);
  expect(await nowhere.isGood(ONE, no)).toBe(true);
  writeFileSync(path, `damaged\n${OTHER}\n`);
  const damaged = new AcceptedSignatures(path, silentLogger);
  expect([await damaged.isGood("damaged", no), await damaged.isGood(OTHER, no)]).toEqual([false, true]);
});
