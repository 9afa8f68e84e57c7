import { expect, it } from "vitest";
import type { Job } from "../contract/index.ts";
import type { JobUpdate } from "../follow/index.ts";
import { sampleJob, sampleRun } from "../testing/sample-views.ts";
import { StatusNotes } from "./status-notes.ts";

const update = (job: Job, changes: Partial<JobUpdate> = {}): JobUpdate => ({
  job,
  runs: [],
  output: [],
  unreachable: [],
  ...changes,
});
const unreachable = [{ id: "id-pi-b", name: "pi-b", reason: "not responding" }];

it("prints each reason for waiting, and the hint, only once", () => {
  const notes = new StatusNotes("Try --dry-run");
  const waitingFor = (reason: string) => notes.of(update(sampleJob([], { state: "waiting", reason })));
  expect(["pi-a: no memory", "pi-a: no memory", "pi-a: \x1b[2Jbusy"].map(waitingFor)).toEqual([
    ["Waiting: pi-a: no memory", "Try --dry-run"],
    [],
    ["Waiting: pi-a:  [2Jbusy"],
  ]);
});

it("prints how long it will wait for a node that stops responding during a run", () => {
  const notes = new StatusNotes();
  const silent = update(sampleJob([sampleRun("pi-a"), sampleRun("pi-b")]), { unreachable });
  expect(notes.of(silent)).toEqual([
    "pi-b: unavailable (not responding). Waiting for it to return; its run will be marked as lost after 60 s",
  ]);
  expect(notes.of(silent)).toEqual([]);
});

it("reports a node that is down in one line", () => {
  const lost = sampleRun("pi-b", { state: "lost", reason: "not responding" });
  const job = sampleJob([sampleRun("pi-a"), lost]);
  expect(new StatusNotes().of(update(job, { runs: [lost], unreachable }))).toEqual([
    "pi-b: lost (not responding)",
  ]);
});

it("reports the failure of a single run once", () => {
  const runs = [sampleRun("pi-a", { state: "failed", exitCode: 3 })];
  const notes = new StatusNotes();
  const ended = sampleJob(runs, { state: "failed" });
  expect(notes.summary(ended)).toEqual(["pi-a: failed (exit code 3)"]);
  expect(notes.of(update(sampleJob(runs, { state: "waiting" }), { runs }))).toHaveLength(1);
  expect(notes.summary(ended)).toEqual([]);
});
