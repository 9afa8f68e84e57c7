import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@pi-controller/runtime";
import { afterEach, beforeEach, expect, it } from "vitest";
import { ruleSpecSchema } from "../contract/index.ts";
import { RuleFile, type StoredRule } from "./rule-file.ts";

const rule: StoredRule = {
  spec: ruleSpecSchema.parse({ name: "warm", thermostat: { sensor: "air", output: "heater", target: 20 } }),
  author: "ada",
  updatedAt: "2026-01-01T00:00:00.000Z",
  revision: "1",
  signature: "signed",
  jobGrants: {},
};

let directory: string;
let path: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "rules-"));
  path = join(directory, "rules.json");
});
afterEach(() => rm(directory, { recursive: true }));

it("exists only while there are rules", async () => {
  await new RuleFile(path, silentLogger).write([rule]);
  const file = new RuleFile(path, silentLogger);
  expect(await file.read()).toEqual([rule]);
  await file.write([]);
  expect(await readdir(directory)).toEqual([]);
});

it("keeps rules from a newer version without running them", async () => {
  const newer = { ...rule, spec: { ...rule.spec, name: "newer", onlyIf: "sunset" } };
  await writeFile(path, JSON.stringify({ rules: [newer, rule] }));
  const file = new RuleFile(path, silentLogger);
  expect(await file.read()).toEqual([rule]);
  await file.write([]);
  expect(JSON.parse(await readFile(path, "utf8"))).toEqual({ rules: [newer] });
});

it("leaves no file behind when it checks the disk", async () => {
  await new RuleFile(path, silentLogger).checkWritable([rule]);
  expect(await readdir(directory)).toEqual([]);
});

it("fails the check if the file cannot be written", async () => {
  const file = new RuleFile(join(directory, "missing", "rules.json"), silentLogger);
  await expect(file.checkWritable([rule])).rejects.toMatchObject({ code: "UNAVAILABLE" });
});

it("sets a damaged file aside", async () => {
  await writeFile(path, "[]");
  expect(await new RuleFile(path, silentLogger).read()).toEqual([]);
  expect(await readdir(directory)).toEqual([expect.stringMatching(/^rules\.json\.damaged-[0-9TZ-]+$/)]);
});

it.each([
  ["keeps an enabled", true],
  ["drops a disabled", false],
])("%s block whose name was reused under an earlier release", async (_claim, enabled) => {
  const spec = ruleSpecSchema.parse({
    name: "warm",
    enabled,
    while: { device: "air", above: 40 },
    block: ["heater"],
  });
  await writeFile(path, JSON.stringify({ rules: [{ ...rule, spec }, rule] }));
  expect(await new RuleFile(path, silentLogger).read()).toEqual([enabled ? { ...rule, spec } : rule]);
});
