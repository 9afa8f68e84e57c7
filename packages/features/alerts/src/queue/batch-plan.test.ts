import { expect, it } from "vitest";
import type { Alert } from "../contract/index.ts";
import { BatchPlan } from "./batch-plan.ts";

it("the critical alert of a refused summary is sent in full before the other alerts are shortened", () => {
  const alertOf = (id: string, severity: string) => ({ id, title: id, severity }) as Alert;
  const [motion, door, smoke] = [
    alertOf("motion", "info"),
    alertOf("door", "info"),
    alertOf("smoke", "critical"),
  ];
  const plan = new BatchPlan();
  const next = (...alerts: Alert[]) => plan.next(alerts, { alerts, form: "summary" });
  next(motion, door, smoke);
  plan.failed("refused");
  expect(next(motion, door, smoke)).toEqual({ alerts: [smoke], form: "full" });
  plan.delivered();
  expect(next(motion, door)?.form).toBe("summary");
  plan.failed("refused");
  expect(next(motion, door)).toEqual({ alerts: [motion, door], form: "title" });
});

it("an old all-clear in a refused summary is sent before the new alarm about the same problem", () => {
  const allClear = { id: "1", title: "No smoke", severity: "info", thread: "smoke" } as Alert;
  const alarm = { id: "2", title: "Smoke", severity: "critical", thread: "smoke" } as Alert;
  const plan = new BatchPlan();
  const next = (...alerts: Alert[]) => plan.next(alerts, { alerts, form: "summary" });
  next(allClear, alarm);
  plan.failed("refused");
  expect(next(allClear, alarm)?.alerts).toEqual([allClear]);
  plan.delivered();
  expect(next(alarm)).toEqual({ alerts: [alarm], form: "full" });
});
