import { expect, it } from "vitest";
import { type JobSpecInput, jobSpecSchema } from "../contract/index.ts";
import { sampleJob, sampleRun } from "../testing/sample-views.ts";
import { noTargetsText, shellHint } from "./hints.ts";

it.each<[JobSpecInput, number, boolean]>([
  [{ command: ["df -h | tail"] }, 127, true],
  [{ command: ["LANG=C", "date"] }, 127, true],
  [{ command: ["/opt/my tool"] }, 1, false],
  [{ command: ["uptiem"] }, 127, false],
  [{ command: ["/bin/sh", "-c", "uptiem | wc"] }, 127, false],
  [{ command: ["an argument"], script: "uptiem" }, 127, false],
])("suggests --shell for %j that exits with %i: %s", (spec, exitCode, isSuggested) => {
  const job = sampleJob([sampleRun("pi-a", { state: "failed", exitCode })]);
  expect(shellHint(jobSpecSchema.parse(spec), job) !== null).toBe(isSuggested);
});

it("suggests --label when no node matches the selector", () => {
  const placement = { kind: "selector", selector: "room=cellar" };
  expect(noTargetsText(jobSpecSchema.parse({ placement }))).toBe(
    "No node matches -l room=cellar. With --label instead, the job waits for one that does",
  );
  expect(noTargetsText(jobSpecSchema.parse({ placement, needs: { cpuCores: 8 } }))).toContain("--dry-run");
  expect(noTargetsText(jobSpecSchema.parse({}))).toBeNull();
});
