import { testTerminal } from "@pi-controller/cli-kit/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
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
