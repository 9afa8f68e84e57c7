import { testTerminal } from "@pi-controller/cli-kit/testing";
import type { OperationView } from "@pi-controller/operations/contract";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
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
    return answer;
  };
  const { notes, terminal } = testTerminal();
  const client = { operations: { get } } as unknown as Parameters<typeof followOperation>[0];
  expect(await followOperation(client, running as unknown as OperationView, { terminal })).toBe(0);
  expect(notes).toEqual(["Done: Create cluster home\n"]);
});
