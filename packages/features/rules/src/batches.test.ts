import { sleep } from "@pi-controller/runtime";
import type { MeshError } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import * as z from "zod";
import { createRule, listRules, type RuleInput, updateRule } from "./contract/index.ts";
import { type Body, block, is, keep, set, when } from "./testing/sample-rules.ts";
import { HOUSE, MINUTE, SHED, TestHome } from "./testing/test-home.ts";

const closed = is("door", "closed");
const watering = keep(closed, "pump");
const twenty = (body: Body): RuleInput[] =>
  Array.from({ length: 20 }, (_, index) => ({ name: `rule-${index}`, ...body }));

/** @returns for each rule, `saved` or the error's code */
function saveTogether(home: TestHome, rules: readonly RuleInput[], { isNew = true } = {}): Promise<string[]> {
  const saves = rules.map((rule) =>
    home.begin(isNew ? createRule : updateRule, rule).then(
      () => "saved",
      ({ code }: MeshError) => code,
    ),
  );
  return home.run(Promise.all(saves));
}

/** @returns a function that gives the number of writes since, by node and file */
function countWrites(home: TestHome): () => Record<string, number> {
  const counts: Record<string, number> = {};
  const ruleWrites = vi.spyOn(home.disks, "set");
  home.beforeRulesWrite = () => sleep(home.clock, 20);
  for (const node of [HOUSE, SHED]) {
    const write = (file: string) => {
      counts[`${node} ${file}`] = (counts[`${node} ${file}`] ?? 0) + 1;
      return sleep(home.clock, 20);
    };
    home.otherFilesOf(node).beforeWrite = write;
    vi.spyOn(home.node(node).ownEdits, "write").mockImplementation(() => write("resources.db"));
  }
  return () => ({ ...counts, "rules.json": ruleWrites.mock.calls.length });
}

/** A node whose writes take no time has applied each change before the next one arrives. */
async function startWithSlowCard(): Promise<TestHome> {
  const home = await TestHome.start();
  home.beforeRulesWrite = () => sleep(home.clock, 20);
  return home;
}

async function statuses(home: TestHome): Promise<string[]> {
  return (await home.call(listRules, {})).items.map(({ problem, status }) => problem ?? status);
}

it.each<[string, Body | undefined, Body]>([
  ["new rules", undefined, watering],
  ["new blocks", undefined, block(closed, "pump")],
  ["edits", watering, keep(is("door", "open"), "pump")],
  ["new display names", watering, { ...watering, displayName: "Water" }],
])("writes no file more than three times for a batch of 20 %s", async (_, before, after) => {
  const home = await TestHome.start();
  if (before !== undefined) await saveTogether(home, twenty(before));
  await home.clock.advance(MINUTE);
  const writes = countWrites(home);
  expect(await saveTogether(home, twenty(after), { isNew: before === undefined })).toEqual(
    Array(20).fill("saved"),
  );
  await home.clock.advance(1_000);
  expect(Object.entries(writes()).filter(([, count]) => count > 3)).toEqual([]);
});

it("has each block of a batch on its node's card before the block takes effect", async () => {
  const home = await startWithSlowCard();
  const wasStored = new Map<string, boolean | undefined>();
  vi.spyOn(home.devices.blocks, "set").mockImplementation((name) => {
    if (!wasStored.has(name)) wasStored.set(name, home.disks.get(SHED)?.includes(`"${name}"`));
  });
  await saveTogether(home, twenty(block(closed, "pump")));
  expect([...wasStored.values()]).toEqual(Array(20).fill(true));
});

it("acknowledges no rule of a batch whose shared write fails, and applies all once the card has room", async () => {
  const home = await startWithSlowCard();
  // The card fills up after the checks.
  home
    .node(HOUSE)
    .documents.mesh.collection({ name: "resources/rules", schema: z.object({}) })
    .observe(() => home.fullDisks.add(SHED));
  expect(await saveTogether(home, twenty(watering))).toEqual(Array(20).fill("UNAVAILABLE"));
  home.fullDisks.clear();
  // A group's checks take real time, during which the virtual clock would run away.
  await expect
    .poll(() => home.clock.advance(1_000).then(() => statuses(home)))
    .toEqual(Array(20).fill("active"));
});

it("refuses only the second of two rules of a batch with the same name", async () => {
  const rules = ["one", "one", "two"].map((name) => ({ name, ...watering }));
  expect(await saveTogether(await TestHome.start(), rules)).toEqual([
    "saved",
    "FAILED_PRECONDITION",
    "saved",
  ]);
});

it("runs only one of two rules of a batch that would trigger each other endlessly", async () => {
  const rules = [
    { name: "one", ...when(is("lamp", "on"), set("lamp", "off")) },
    { name: "two", ...when(is("lamp", "off"), set("lamp", "on")) },
  ];
  expect(await saveTogether(await TestHome.start(), rules)).toEqual(["saved", "FAILED_PRECONDITION"]);
});
