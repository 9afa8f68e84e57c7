import { nodeProblemKey } from "@pi-controller/feature/problems";
import { TestMesh } from "@pi-controller/feature/testing";
import { type OperationPlan, StepFailure, stepAction } from "@pi-controller/operations";
import { manifest } from "@pi-controller/operations/manifest";
import { sleep } from "@pi-controller/runtime";
import { HOUR_MS, MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { operationsFeature } from "./operations-feature.ts";

async function startMesh() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const input = z.object({});
      const failure = new StepFailure("It does not start", { advice: "Read its log" });
      const actions = [
        stepAction({ name: "succeed", input, run: async () => {} }),
        stepAction({ name: "fail", input, run: () => Promise.reject(failure) }),
        stepAction({
          name: "hang",
          input,
          run: (_, { signal }) => sleep(context.clock, 4 * HOUR_MS, signal),
        }),
      ];
      return { operations: operationsFeature(context), steps: { actions } };
    },
  });
  await mesh.add("a", "b");
  async function run(action: string, changes: Partial<OperationPlan> = {}): Promise<void> {
    const plan: OperationPlan = {
      kind: "clusters.upgrade",
      title: "Upgrade cluster home",
      subject: { type: "cluster", id: "home" },
      steps: [{ id: "step", node: mesh.node("b").id, action, input: {}, title: action, after: [] }],
      remarks: [],
      access: { verb: "update", resource: "nodes" },
      onFailure: "keep",
      ...changes,
    };
    await mesh.run(mesh.peer("a").contextOf(manifest).operations.start(plan, mesh.caller()));
    await mesh.clock.advance(15 * MINUTE_MS);
  }
  return { mesh, run, problems: (at = "a") => mesh.peer(at).features.operations.problems?.onRequest?.() };
}

describe("a failed operation", () => {
  it("is listed on every node with its reason and advice", async () => {
    const { problems, run } = await startMesh();
    await run("fail");
    expect(await problems()).toMatchObject([
      {
        title: "“Upgrade cluster home” has failed",
        text: expect.stringContaining("It does not start"),
        remedy: "Read its log.",
        page: "clusters/home",
      },
    ]);
    expect(await problems("b")).toEqual(await problems("a"));
  });

  it.for(["clusters.upgrade", "clusters.delete"])("leaves the list after a successful %s", async (kind) => {
    const { problems, run } = await startMesh();
    await run("fail");
    await run("succeed", { kind });
    expect(await problems()).toEqual([]);
  });

  it("stays listed after operations of another kind or subject", async () => {
    const { problems, run } = await startMesh();
    await run("fail");
    await run("succeed", { kind: "clusters.drain" });
    await run("succeed", { subject: { type: "cluster", id: "shed" } });
    expect(await problems()).toHaveLength(1);
  });

  it("leaves the list when the node that it was about is removed", async () => {
    const { mesh, problems, run } = await startMesh();
    await run("fail", { subject: { type: "node", id: mesh.node("b").id } });
    expect(await problems()).toHaveLength(1);
    await mesh.remove("b");
    expect(await problems()).toEqual([]);
  });

  it("names a node that is down as its cause", async () => {
    const { mesh, problems, run } = await startMesh();
    mesh.powerOff("b");
    await run("succeed");
    expect(await problems()).toMatchObject([{ causes: [nodeProblemKey(mesh.node("b").id)] }]);
  });
});

it("lists an operation as stuck from three hours without progress until it ends", async () => {
  const { mesh, problems, run } = await startMesh();
  await run("hang");
  expect(await problems()).toEqual([]);
  await mesh.clock.advance(3 * HOUR_MS);
  expect(await problems()).toMatchObject([{ title: "“Upgrade cluster home” seems to be stuck" }]);
  await mesh.clock.advance(HOUR_MS);
  expect(await problems()).toEqual([]);
});
