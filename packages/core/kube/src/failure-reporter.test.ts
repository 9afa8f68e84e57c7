import { memoryCollection } from "@pi-controller/document/simulated";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { FailureReporter } from "./failure-reporter.ts";
import { type Failure, type FailureReport, MAX_FAILURES } from "./failures.ts";

const failure = (name: string, reason = "It crashes"): Failure => ({
  kind: "Pod",
  namespace: "shop",
  name,
  reason,
  causes: [],
});

/** A cluster whose report lists the pod `web`. */
async function start() {
  const components = { clock: new VirtualClock(), reports: memoryCollection<FailureReport>() };
  const newReporter = (uid = "1") => new FailureReporter(components, { id: "home", uid });
  const reporter = newReporter();
  await reporter.update([failure("web")]);
  await reporter.update([failure("web")]);
  return { ...components, newReporter, reporter, report: () => components.reports.get("home") };
}

it("ignores a failure that only one check has seen", async () => {
  const { report, reporter } = await start();
  await reporter.update([failure("web"), failure("db")]);
  await reporter.update([failure("web")], () => true);
  expect(report()?.failures).toEqual([failure("web")]);
});

it("confirms a failure that returns before its object has settled", async () => {
  const { report, reporter } = await start();
  await reporter.update([failure("db")]);
  await reporter.update([], () => true);
  await reporter.update([failure("db")]);
  expect(report()?.failures).toEqual([failure("db")]);
});

it("keeps the previous server's verdict until the object works", async () => {
  const { newReporter, report } = await start();
  const successor = newReporter();
  await successor.update([], () => true);
  expect(report()?.failures).toEqual([failure("web")]);
  await successor.update([]);
  expect(report()).toBeUndefined();
});

it("inherits nothing from a deleted cluster of the same name", async () => {
  const { newReporter, report } = await start();
  await newReporter("2").update([], () => true);
  expect(report()).toBeUndefined();
});

it("writes a changed reason only after ten minutes", async () => {
  const { clock, report, reporter } = await start();
  await reporter.update([failure("web", "No memory")]);
  expect(report()?.failures).toEqual([failure("web")]);
  await clock.advance(600_000);
  await reporter.update([failure("web", "No memory")]);
  expect(report()?.failures).toEqual([failure("web", "No memory")]);
});

it("keeps a listed object when more fail than the report holds", async () => {
  const { report, reporter } = await start();
  const all = [...Array.from({ length: 100 }, (_, index) => failure(`app-${index}`)), failure("web")];
  await reporter.update(all);
  await reporter.update(all);
  expect(report()).toMatchObject({ hasMore: true, failures: { 0: failure("web"), length: MAX_FAILURES } });
});
