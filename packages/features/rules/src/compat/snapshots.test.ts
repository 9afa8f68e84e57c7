import { Deadline, readSnapshot } from "@pi-controller/device-model/snapshot";
import { expect, it } from "vitest";
import { type RuleSnapshot, ruleSnapshotSchema } from "../engine/snapshot.ts";
import { storedRule } from "../testing/state-samples.ts";
import { fromMemo, toMemo, withCheckpoint, withoutCheckpoint } from "./snapshots.ts";

const rule = storedRule("rule", {
  when: { type: "change", device: "door", to: "on" },
  actions: [{ type: "set", device: "lamp", value: "on" }],
});
const pause = { next: 2, startedAtMs: 5_000, wasTimeKnown: true, devices: ["lamp"] };
const memo = {
  revision: rule.revision,
  checkpoint: { trigger: { phase: "idle" }, pendingOff: ["heater"], pause },
  trigger: { phase: "idle", last: 1, dueMs: 700 },
  parts: [{ sinceMs: 100, hasHeld: true }],
  firing: "skipped",
  sequence: { next: 2, dueMs: 900 },
  standing: { phase: "delayed", dueMs: 800, demands: [["lamp", "on"]] },
};

function read(data: unknown, shiftMs = 0): RuleSnapshot | undefined {
  const outage = () => ({ cause: "restart", lengthMs: 0, wasStopped: false }) as const;
  const snapshot = fromMemo({ data, shiftMs: () => shiftMs, outage, observe: () => () => {} }, rule);
  return snapshot && readSnapshot(snapshot, ruleSnapshotSchema);
}

it("reads the times in a memo of 0.3.0 on this process's clock", () => {
  expect(read(memo, -50)).toMatchObject({
    parts: [{ duration: { sinceMs: 50 } }],
    progress: { next: 2, due: new Deadline(850), startedAtMs: 5_000, isInterrupted: false },
    standing: { dueMs: new Deadline(750) },
  });
});

it("gives 0.3.0 its memo back after a rollback", () => {
  expect(JSON.parse(JSON.stringify(toMemo(read(memo) ?? {}, rule)))).toMatchObject(memo);
});

it("gives 0.3.0 the time that it requires of a sequence which begins with a wait", () => {
  const run = { run: "1", onset: "live", phase: "running", stage: 0, changedAt: "" } as const;
  expect(toMemo({ run }, rule).run).toEqual({ ...run, dueMs: 0 });
});

it("ignores the memo of another revision", () => {
  expect(read({ ...memo, revision: "other" })).toBeUndefined();
});

it.each([pause, "unknown" as const])("gives 0.3.0 its checkpoint back with the pause %j", (each) => {
  const checkpoint = { overridden: ["lamp"], parts: [{ hasHeld: true, beganAtMs: 3_000 }], pause: each };
  const stored = { ...rule, checkpoint, pendingOff: ["heater"] };
  expect(withoutCheckpoint(stored)).not.toHaveProperty("checkpoint");
  expect(withCheckpoint(withoutCheckpoint(stored))).toMatchObject(stored);
});
