import type { Caller } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { planRemoval, type RemovalPlan } from "../contract/index.ts";
import { removalCommands } from "./removals.ts";

const plan: RemovalPlan = {
  id: "a".repeat(24),
  items: [
    { kind: "rule", description: "Rule flood", stops: true, obstacle: null },
    { kind: "job", description: "Scheduled job upload", stops: false, obstacle: null },
    {
      kind: "api-token",
      description: "API token ci",
      stops: true,
      obstacle: "its program needs a new token",
    },
  ],
  unlisted: [],
};

async function run(procedure: string, input: object, answer: RemovalPlan | MeshError = plan) {
  const options = removalCommands().find(({ procedures }) => procedures.includes(procedure))?.options;
  const sent: unknown[] = [];
  const call = async (definition: unknown, request: unknown) => {
    if (definition !== planRemoval) return sent.push(request);
    if (answer instanceof MeshError) throw answer;
    return answer;
  };
  const client = { call } as unknown as Caller;
  const text = await options?.plan?.(client, input);
  await options?.call?.(client, input);
  return { sent, text };
}

it("prints the plan with an offer to take over", async () => {
  expect(await run("users.remove", { id: "bob" })).toEqual({
    sent: [{ id: "bob" }],
    text: `This removes the user for good.
These stop:
  - Rule flood
  - API token ci
These stay in effect, but new nodes ignore them until you renew their signatures:
  - Scheduled job upload
To make them yours, so that they keep running, add --take-over.
`,
  });
});

it.each(["users.remove", "users.update", "api-tokens.revoke"])(
  "%s takes over only the plan that it has shown",
  async (procedure) => {
    const { sent, text } = await run(procedure, { id: "bob", disabled: true, takeOver: true });
    expect(text).toContain(
      "These become yours, and keep running:\n  - Rule flood\n  - Scheduled job upload\n",
    );
    expect(text).toContain("API token ci (not taken over: its program needs a new token)");
    expect(sent).toMatchObject([{ takeOver: true, planId: plan.id }]);
  },
);

it("shows no plan for a change that does not disable the user", async () => {
  expect((await run("users.update", { id: "bob", roles: ["monitor"] })).text).toBe("");
});

it("offers to retire a node instead of declaring it stolen", async () => {
  expect((await run("nodes.revoke", { id: "shed" })).text).toContain("add --retired");
  expect((await run("nodes.revoke", { id: "shed", retired: true })).text).toContain("These become yours");
});

it("retires a node only with the plan that it has shown", async () => {
  const { sent } = await run("nodes.revoke", { id: "shed", retired: true });
  expect(sent).toEqual([{ id: "shed", retired: true, planId: plan.id }]);
});

it("revokes a stolen node whatever its plan has become", async () => {
  expect((await run("nodes.revoke", { id: "shed" })).sent).toEqual([{ id: "shed" }]);
});

const failure = new MeshError("DEADLINE_EXCEEDED", "It took too long");

it("still revokes if the plan fails", async () => {
  expect((await run("api-tokens.revoke", { id: "ci" }, failure)).sent).toEqual([{ id: "ci" }]);
});

it("takes nothing over if the plan fails", async () => {
  await expect(run("api-tokens.revoke", { id: "ci", takeOver: true }, failure)).rejects.toBe(failure);
});
