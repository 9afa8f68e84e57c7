import { listProblems } from "@pi-controller/problems/contract";
import { expect, it } from "vitest";
import { startEdge } from "../testing/test-edge.ts";

const down = {
  title: "garden is down",
  remedy: "Check it.",
  effects: [{ title: "Frost is suspended" }],
  dismissed: null,
};
const accepted = { title: "No backups", effects: [], dismissed: { by: "ada" } };

async function ask(tool: string, input: Record<string, unknown> = {}): Promise<unknown> {
  const { connect, standIn } = await startEdge();
  standIn(listProblems, ({ all }) => ({ items: all ? [down, accepted] : [down] }));
  const agent = await connect();
  return (await agent.call(tool, input)).data["problems"];
}

it("lists the problems that are not dismissed, with remedies and effects", async () => {
  expect(await ask("list_problems")).toEqual([
    { title: "garden is down", remedy: "Check it.", effects: ["Frost is suspended"] },
  ]);
});

it("marks the dismissed problems when it is asked for all", async () => {
  expect(await ask("list_problems", { all: true })).toContainEqual({
    title: "No backups",
    effects: [],
    dismissedBy: "ada",
  });
});

it("names the problems in the overview", async () => {
  expect(await ask("get_overview")).toEqual([{ title: "garden is down" }]);
});
