import { NodeStatuses } from "@pi-controller/feature/node-status";
import { sleep } from "@pi-controller/runtime";
import { expect, it, onTestFinished, vi } from "vitest";
import { deleteRule, disableRule, updateRule } from "./contract/index.ts";
import { is, keep } from "./testing/sample-rules.ts";
import { HOUSE, infoOf, MINUTE, SHED, TestHome } from "./testing/test-home.ts";

const name = "rule";
const watering = keep(is("door", "closed"), "pump");

async function homeWithRule(): Promise<TestHome> {
  const home = await TestHome.start();
  await home.create(watering);
  return home;
}

/** Edits the rule within a request's 8 seconds. */
async function editInTime(home: TestHome, allowPending = false) {
  const edit = { name, ...watering, displayName: "Edited", allowPending };
  try {
    return await home.call(updateRule, edit, { context: { timeoutMs: 8_000 } });
  } finally {
    await home.clock.advance(MINUTE);
  }
}

it("answers a save without waiting for the node's note that it has applied the change", async () => {
  const home = await homeWithRule();
  home.otherFilesOf(SHED).beforeWrite = () => sleep(home.clock, 10_000);
  vi.spyOn(home.node(SHED).ownEdits, "write").mockImplementation(() => sleep(home.clock, 10_000));
  const { displayName, pending } = await editInTime(home);
  expect([displayName, pending]).toEqual(["Edited", undefined]);
});

it("answers a save that outlasts its request as pending, and then applies it", async () => {
  const home = await homeWithRule();
  home.beforeRulesWrite = () => sleep(home.clock, 10_000);
  expect(await editInTime(home, true)).toMatchObject({ pending: { change: "update" } });
  expect(await home.rule()).toMatchObject({ displayName: "Edited", status: "active" });
});

it("tells a caller that allows no pending change that a late save was stored", async () => {
  const home = await homeWithRule();
  home.beforeRulesWrite = () => sleep(home.clock, 10_000);
  await expect(editInTime(home)).rejects.toThrow("stays pending");
});

it("shows a rule as disabled although its node cannot write its report", async () => {
  const home = await homeWithRule();
  const publish = vi.spyOn(NodeStatuses.prototype, "publish").mockResolvedValue();
  onTestFinished(() => publish.mockRestore());
  await home.call(disableRule, { name });
  const { pending, status } = await home.rule();
  expect([status, pending]).toEqual(["disabled", undefined]);
  for (const node of [HOUSE, SHED])
    expect(await home.peer(node).features.rules.problems?.onRequest?.()).toEqual([]);
});

it("keeps the grants of a thermostat rule whose deletion its node refuses", async () => {
  const home = await TestHome.start();
  await home.create({ thermostat: { sensor: "air", output: "pump", target: 20 } });
  home.fullDisks.add(SHED);
  await expect(home.call(deleteRule, { name })).rejects.toThrow("full");
  expect(home.endedGrants).toEqual([]);
});

it("ends a thermostat's grants once the edit that removes it is stored, even if its node then fails", async () => {
  const home = await TestHome.start();
  await home.create({ thermostat: { sensor: "air", output: "pump", target: 20 } });
  home.infos.push({ ...infoOf(name, "thermostat", SHED), definedByRule: name });
  home.fullDisks.add(SHED);
  await expect(home.call(updateRule, { name, ...watering })).rejects.toThrow("full");
  expect(home.endedGrants).toEqual([]);
  home.fullDisks.clear();
  home.beforeRulesWrite = () => home.fullDisks.add(SHED);
  await expect(home.call(updateRule, { name, ...watering })).rejects.toThrow("stays pending");
  expect(home.endedGrants).toEqual(["devices/rule"]);
});
