import { sampleNodeId } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { type JobSpecInput, jobSpecSchema } from "../contract/index.ts";
import { sampleJob, sampleRun } from "../testing/sample-views.ts";
import { fewKeepersHint, noTargetsText, shellHint } from "./hints.ts";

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

it.each<[Partial<JobSpecInput>, number, string | undefined]>([
  [{ service: true }, 1, "only one node"],
  [{ schedule: { cron: "@daily", timeZone: "UTC" }, placement: { kind: "all" } }, 2, undefined],
  [{ service: true }, 3, undefined],
  [{ service: true, placement: { kind: "nodes", nodes: [sampleNodeId(0)] } }, 1, undefined],
  [{}, 1, undefined],
])(
  "warns only if a standing job's secrets have too few keepers: %j with %i nodes",
  (input, nodes, warning) => {
    const spec = jobSpecSchema.parse({ name: "report", command: ["date"], ...input });
    expect(fewKeepersHint(spec, nodes)?.match(/only \w+ nodes?/)?.[0]).toBe(warning);
  },
);
