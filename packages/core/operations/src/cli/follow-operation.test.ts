import { testTerminal } from "@pi-controller/cli-kit/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it, onTestFinished, vi } from "vitest";
import type { OperationView } from "../contract/index.ts";
import { followOperation } from "./follow-operation.ts";

const running = {
  id: "1",
  title: "Create cluster home",
  state: "running",
  steps: [],
  endedAt: null,
  progress: 0,
};

it("keeps following an operation after its node was briefly unreachable", async () => {
  const answers = [
    new MeshError("UNAVAILABLE", "The peer cannot be reached"),
    { ...running, state: "done", endedAt: "2026-12-24T08:00:00.000Z" },
  ];
  const get = async () => {
    const answer = answers.shift();
    if (answer instanceof MeshError) throw answer;
    return answer as unknown as OperationView;
  };
  const { notes, terminal } = testTerminal();
  expect(await followOperation(get, running as unknown as OperationView, { terminal })).toBe(0);
  expect(notes).toEqual(["Done: Create cluster home\n"]);
});

it("prints once what a stalled step is waiting for", async () => {
  let polls = 0;
  const now = vi.spyOn(performance, "now").mockImplementation(() => polls * 6_000);
  onTestFinished(() => now.mockRestore());
  const steps = [{ id: "start", title: "Start", state: "running", message: "Still waiting: no kubelet" }];
  const ended = { ...running, state: "done", endedAt: "2026-12-24T08:00:00.000Z" };
  const get = async () => (++polls < 5 ? { ...running, steps } : ended) as unknown as OperationView;
  const { notes, terminal } = testTerminal();
  await followOperation(get, running as unknown as OperationView, { terminal, firstIntervalMs: 0 });
  expect(notes).toEqual(["… Start: Still waiting: no kubelet\n", "Done: Create cluster home\n"]);
});
