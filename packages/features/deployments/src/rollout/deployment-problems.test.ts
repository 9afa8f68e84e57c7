import { nodeProblemKey } from "@pi-controller/feature/problems";
import { expect, it } from "vitest";
import type { MeshCluster } from "../ports.ts";
import { deploymentProblem } from "./deployment-problems.ts";
import { NAME, RolloutMesh } from "./rollout.fixture.ts";

const cluster: MeshCluster = {
  id: "a",
  uid: "1",
  nodes: [{ node: "dead", kubeName: "dead", role: "agent" }],
};

function problemIn({ status }: RolloutMesh) {
  return deploymentProblem(
    { findCluster: () => cluster, nodes: { isAlive: () => false } },
    { id: NAME, status },
  );
}

async function deploy(mesh: RolloutMesh, image: string) {
  mesh.deploy(image);
  await mesh.run(1_000);
  return problemIn(mesh);
}

it("lists a failed first deployment until it works", async () => {
  const mesh = await RolloutMesh.start(["a"]);
  expect(await deploy(mesh, "bad")).toMatchObject({
    key: `deployment ${NAME}`,
    text: expect.stringContaining("web crashes"),
    causes: [],
  });
  expect(await deploy(mesh, "good")).toBeUndefined();
});

it("lists an update that was rolled back until the next one", async () => {
  const mesh = await RolloutMesh.start(["a"]);
  await deploy(mesh, "good");
  expect(await deploy(mesh, "bad")).toMatchObject({ key: `rollout ${NAME}` });
  expect(await deploy(mesh, "better")).toBeUndefined();
});

it("blames an offline node for replicas that cannot be scheduled", async () => {
  const mesh = await RolloutMesh.start(["a"]);
  await deploy(mesh, "good");
  mesh.cluster("a").report("Degraded", "Unschedulable");
  await mesh.run(10);
  expect(problemIn(mesh)?.causes).toEqual([nodeProblemKey("dead")]);
});
