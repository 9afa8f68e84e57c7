import type { DeviceState } from "@pi-controller/device-model";
import { expect, it } from "vitest";
import { mayChangeProblems, troubleOf } from "./changes.ts";

const healthy: DeviceState = { status: "ok", values: { value: 20 } };

it.each(["cluster.node.failed", "gpio.guard.tripped", "jobs.run.failed"])(
  "reloads the problems after %s",
  (type) => {
    expect(mayChangeProblems({ type })).toBe(true);
  },
);

it("does not reload the problems when a device is switched", () => {
  expect(mayChangeProblems({ type: "devices.device.operated" })).toBe(false);
});

it("does not reload the problems for a new reading", () => {
  expect(troubleOf({ ...healthy, values: { value: 21 } })).toBe(troubleOf(healthy));
});

it("reloads the problems when a device fails", () => {
  expect(troubleOf({ ...healthy, status: "failed" })).not.toBe(troubleOf(healthy));
});

it("reloads the problems when an alarm is raised", () => {
  const alarm = {
    rule: "frost",
    title: "Frost",
    severity: "critical",
    since: new Date(0).toISOString(),
  } as const;
  expect(troubleOf(healthy, [alarm])).not.toBe(troubleOf(healthy));
});
