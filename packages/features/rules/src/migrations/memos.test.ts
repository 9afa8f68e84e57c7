import { Deadline } from "@pi-controller/device-model/snapshot";
import { expect, it, vi } from "vitest";
import { nodeBudget, SnapshotKeeper } from "../node/snapshot-keeper.ts";
import { storedRule } from "../testing/state-samples.ts";
import { HOUSE, TestHome } from "../testing/test-home.ts";

const rule = storedRule("too-hot", { while: { device: "air", above: 40 }, block: ["heater"] });
const standing = { phase: "delayed", dueMs: 800, demands: [] };
const parts = [{ hasHeld: true }];

/** The state that the rule starts with, if the output guard holds a memo that 0.4.0 wrote for this revision. */
async function inheritedFrom(revision: string) {
  const home = await TestHome.start();
  vi.spyOn(home.devices.snapshots, "inherited").mockReturnValue({
    data: {
      revision,
      snapshot: { parts, standing },
      checkpoint: { parts },
      parts,
      otherTriggers: [],
      standing,
    },
    shiftMs: () => -50,
    outage: () => ({ cause: "restart", lengthMs: 0, wasStopped: false }),
    observe: () => () => {},
  });
  const components = {
    ...home.componentsOf(HOUSE),
    budget: nodeBudget(),
    save() {},
    running: () => undefined,
  };
  return new SnapshotKeeper(components, rule, rule.spec).takePast().state;
}

it("a block carries on with its off delay from a memo of 0.4.0", async () => {
  expect(await inheritedFrom(rule.revision)).toEqual({
    parts,
    standing: { ...standing, dueMs: new Deadline(750) },
  });
});

it("a rule ignores the memo of another revision", async () => {
  expect(await inheritedFrom("other")).toEqual({});
});
