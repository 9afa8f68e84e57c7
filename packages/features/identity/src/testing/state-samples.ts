import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import { simulatedSigner } from "@pi-controller/mesh/simulated";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { type Contest, contestFormat } from "../contest.ts";
import type { manifest } from "../manifest.ts";
import { ownRun } from "../own-run.ts";

function contestOf(runId: string): Contest {
  const node = sampleNodeId(1);
  const machine = { hostName: "pi", urls: [], startedAt: new Date(0).toISOString() };
  const run = ownRun(node, simulatedSigner(node), () => machine, runId);
  return { runs: [runId], signs: [run.answer("0".repeat(64))] };
}

export const stateSamples: StateSamples<typeof manifest> = {
  contest: stateSample(contestFormat, [contestOf("a".repeat(32)), contestOf("b".repeat(32))]),
};
