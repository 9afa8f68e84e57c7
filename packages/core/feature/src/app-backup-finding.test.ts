import { HOUR_MS } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { appBackupFinding, type BackedUpApp, type BackedUpData } from "./app-backup-finding.ts";
import type { Finding } from "./problems.ts";

const app: BackedUpApp = {
  id: "wiki",
  label: "app wiki on a",
  page: "apps",
  remedy: "Back it up.",
  right: { verb: "get", resource: "apps" },
};
const daily: BackedUpData = {
  everyHours: 24,
  firstDueMs: 0,
  newestAt: new Date(0).toISOString(),
  failure: undefined,
};

function atHour(hour: number, ...data: Partial<BackedUpData>[]): Finding {
  const complete = data.map((each) => ({ ...daily, ...each }));
  return appBackupFinding(app, complete, hour * HOUR_MS);
}

it("calls a backup overdue six hours after it was due", () => {
  expect([atHour(29, {}), atHour(30, {})]).toMatchObject([
    { key: "app backup wiki", recovery: "The app wiki on a is being backed up again" },
    { title: "The backup of the app wiki on a is overdue", text: "Its last backup is from 1970-01-01." },
  ]);
});

it("gives a node an hour to catch up before an overdue backup sends an alert", () => {
  expect(atHour(500, {})).toMatchObject({ alert: { topic: "backups", graceMs: HOUR_MS } });
});

it("reaches no verdict until the first backup is overdue", () => {
  const data = { newestAt: undefined, title: "objects of wiki" };
  expect([atHour(5, {}, data), atHour(6, {}, data)]).toMatchObject([
    { undecided: "app backup wiki" },
    { text: "The objects of wiki have no backup yet." },
  ]);
});

it("reports a failure rather than a delay", () => {
  expect(atHour(500, {}, { failure: "The keeper is down" })).toMatchObject({
    title: "The backup of the app wiki on a failed",
    text: "The keeper is down.",
    alert: { graceMs: 0 },
  });
});
