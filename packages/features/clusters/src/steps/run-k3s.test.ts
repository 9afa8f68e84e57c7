import type { StepContext } from "@pi-controller/operations";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { LocalK3s, type NodeComponents } from "./run-k3s.ts";

it("says why a running K3s is not ready, and then how its log ends", async () => {
  const clock = new VirtualClock();
  const line = () => ({ text: `time="${clock.now()}" level=error msg="kubelet exited"` });
  const host = {
    k3s: async () => ({ state: "running", reason: null }),
    readLog: async () => ({ lines: [line(), line()] }),
  };
  const k3s = new LocalK3s({ clock, host, publishHealth: async () => {} } as unknown as NodeComponents);
  const reports: string[] = [];
  const context = {
    clock,
    signal: new AbortController().signal,
    report: (text: string) => reports.push(text),
  };
  let missing: string | undefined = "The node is not ready";
  const ready = k3s.untilReady(context as unknown as StepContext, async () => missing);
  await clock.advance(120_000);
  missing = undefined;
  await clock.advance(60_000);
  await ready;
  expect(reports.slice(1)).toEqual([
    "Still waiting: The node is not ready",
    "Still waiting: The node is not ready. The log of K3s ends with: kubelet exited",
  ]);
});
