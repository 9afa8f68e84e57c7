import type { Caller } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { expect, it } from "vitest";
import { watchJob } from "../follow/index.ts";
import { sampleJob, sampleRun } from "../testing/sample-views.ts";
import { OutputPrinter } from "./output-printer.ts";
import { printJob } from "./print-job.ts";
import { StatusNotes } from "./status-notes.ts";

it("warns that output may be incomplete if a node is not responding", async () => {
  const runs = [sampleRun("pi-a", { state: "succeeded", exitCode: 0 })];
  const job = sampleJob(runs, { state: "succeeded" });
  const unreachable = [{ id: "id-pi-a", name: "pi-a", reason: "not responding" }];
  const mesh = {
    call: async () => ({ job, runs, chunks: [], unreachable, cursor: "", isDone: true }),
  } as Caller;
  const { notes, terminal } = testTerminal();
  const printer = new OutputPrinter(terminal, { isRaw: true });
  await printJob(
    terminal,
    { job, updates: watchJob(mesh, job.id) },
    {
      printer,
      notes: new StatusNotes(),
    },
  );
  expect(notes).toEqual(["pi-a: not responding, so its output may be incomplete\n"]);
  expect(printer.hasGap).toBe(true);
});
