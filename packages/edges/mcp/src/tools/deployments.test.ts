import {
  applyDeployments,
  deleteDeployment,
  getDeployment,
  undoDeployment,
} from "@pi-controller/deployments/contract";
import { expect, it } from "vitest";
import { agree, startEdge } from "../testing/test-edge.ts";

const yaml = "name: hello\nimage: hello:1.0";

function applied(cluster: string, obstacles: string[] = []) {
  const plan = {
    units: [{ cluster }],
    summary: `It runs in ${cluster}.`,
    calculations: [],
    warnings: [],
    obstacles,
  };
  return { id: "hello", change: "created", revision: 1, plan };
}

/** @returns the inputs of the calls that were not dry runs */
function realChanges(changes: readonly { readonly input: unknown }[]): unknown[] {
  return changes.map(({ input }) => input).filter((input) => !(input as { dryRun?: boolean }).dryRun);
}

it("deploys the definition that the user saw", async () => {
  const { changes, connect, standIn } = await startEdge();
  standIn(applyDeployments, () => ({ deployments: [applied("home")], warnings: [] }));
  const questions: string[] = [];
  const reply = (question: string) => {
    questions.push(question);
    return agree();
  };
  await (await connect({ reply })).call("deploy", { yaml });
  expect(questions.join()).toMatch(/image: hello:1.0.*It runs in home/s);
  expect(realChanges(changes)).toEqual([{ source: yaml }]);
});

it("deploys nothing if the plan has obstacles, or has changed since it was made", async () => {
  const { changes, connect, standIn } = await startEdge();
  const plans = [applied("home", ["Too few nodes."]), applied("home"), applied("edge")];
  standIn(applyDeployments, () => ({ deployments: plans.splice(0, 1), warnings: [] }));
  const agent = await connect({ reply: agree });
  expect((await agent.call("deploy", { yaml })).data).toMatchObject({ error: "FAILED_PRECONDITION" });
  expect((await agent.call("deploy", { yaml })).data).toMatchObject({ error: "ABORTED" });
  expect(realChanges(changes)).toEqual([]);
});

it("rolls back to the planned revision, and deletes without touching objects", async () => {
  const { changes, connect, standIn } = await startEdge();
  const view = { id: "hello", status: { units: [{ cluster: "home" }] } };
  standIn(undoDeployment, () => ({ ...applied("home"), restores: 3 }));
  standIn(getDeployment, () => view);
  standIn(deleteDeployment, () => view);
  const agent = await connect();
  for (const action of ["undo_deployment", "delete_deployment"]) {
    const { plan } = (await agent.call("plan_change", { action, name: "hello" })).data;
    await agent.call("apply_plan", { id: plan?.id });
  }
  expect(realChanges(changes)).toEqual([{ id: "hello", revision: 3 }, { id: "hello" }]);
});
