import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { defaultRolloutPolicy } from "../registry/model.ts";
import { classRuntimeSpecSchema } from "../runtime/spec.ts";
import { NAME, RolloutMesh } from "./rollout.fixture.ts";

/** A mesh in which revision 1 is available. */
async function running(ids = ["a", "b"], targetClusters = ids): Promise<RolloutMesh> {
  const mesh = await RolloutMesh.start(ids);
  mesh.deploy("good", { targetClusters });
  await mesh.run(4);
  expect(mesh.status).toMatchObject({ state: "Available", rollout: "complete", isSettled: true });
  mesh.events.length = 0;
  return mesh;
}

describe("a first deployment", () => {
  it("starts in all clusters at once, with exactly one write each", async () => {
    const mesh = await running();
    const { documentWrites } = mesh;
    await mesh.run(600);
    expect([mesh.cluster("a").writes, mesh.cluster("b").writes]).toEqual([[1], [1]]);
    expect([mesh.documentWrites, mesh.clock.pendingTimers]).toEqual([documentWrites, 0]);
    expect(classRuntimeSpecSchema.parse(mesh.cluster("a").runtime?.spec)).toEqual(
      mesh.cluster("a").runtime?.spec,
    );
  });

  it("stays degraded on failure, because there is nothing to roll back to", async () => {
    const mesh = await RolloutMesh.start(["a"]);
    mesh.deploy("bad");
    await mesh.run(1_000);
    expect(mesh.status).toMatchObject({ state: "Degraded", rollout: "in-progress", isSettled: true });
    expect(mesh.status.summary).toContain("Cluster a: web crashes.");
  });

  it("does not touch a ClassRuntime that it did not create", async () => {
    const mesh = await RolloutMesh.start(["a"]);
    mesh.cluster("a").put({
      namespace: "apps",
      name: NAME,
      spec: { deployment: "mine", revision: 7, classKey: "x", functions: [] },
    });
    mesh.deploy("good");
    await mesh.run(10);
    expect(mesh.status.units[0]).toMatchObject({ state: "Degraded", reason: "NameTaken" });
    mesh.delete(true);
    await mesh.run(10);
    expect([mesh.revisions, mesh.cluster("a").objectDeletions]).toEqual([[7], 0]);
  });
});

describe("an update while a store replica is down", () => {
  it.each([
    ["better", "complete", 2],
    ["bad", "rolled-back", 1],
  ])("to the image %s ends %s", async (image, rollout, revision) => {
    const mesh = await RolloutMesh.start(["a"]);
    mesh.deploy("good", { consistency: "none" });
    await mesh.run(4);
    mesh.cluster("a").isStoreReplicaDown = true;
    mesh.deploy(image, { consistency: "none" });
    await mesh.run(1_000);
    expect(mesh.status).toMatchObject({ state: "Degraded", rollout });
    expect(mesh.revisions).toEqual([revision]);
  });
});

describe("an update", () => {
  it("reaches the next cluster once the first has stayed available", async () => {
    const mesh = await running();
    mesh.deploy("better");
    await mesh.run(12);
    expect(mesh.revisions).toEqual([2, 1]);
    expect(mesh.status).toMatchObject({ state: "Progressing", isSettled: false });
    await mesh.run(15);
    expect(mesh.status).toMatchObject({ state: "Available", rollout: "complete" });
    expect(mesh.events).toEqual([
      "a revision.started 2",
      "a state.changed Available",
      "b revision.started 2",
      "b state.changed Available",
    ]);
  });

  it.each([
    ["bad", "web crashes"],
    ["slow", "not available after 600 s"],
    ["invalid", "Kubernetes refused the ClassRuntime"],
  ])("is rolled back if it is %s, and never reaches the next cluster", async (image, reason) => {
    const mesh = await running();
    mesh.deploy(image);
    await mesh.run(700);
    expect([mesh.revisions, mesh.cluster("b").writes]).toEqual([[1, 1], [1]]);
    expect(mesh.status).toMatchObject({ state: "Available", rollout: "rolled-back", isSettled: true });
    expect(mesh.status.summary).toContain(`failed in a: ${reason}`);
    expect(mesh.events.filter((event) => event.includes("revision"))).toEqual([
      "a revision.started 2",
      "a revision.failed 2",
      "a revision.rolled-back 1",
    ]);
  });

  it("is rolled back everywhere if a later cluster fails, even once that one is deleted", async () => {
    const mesh = await running();
    mesh.deploy("bad-in-b");
    await mesh.run(60);
    await mesh.kill("b-1");
    mesh.clusters.delete("b");
    await mesh.lead("a-1");
    await mesh.run(60);
    expect(mesh.cluster("a").writes).toEqual([1, 2, 1]);
    expect(mesh.status.units[1]).toMatchObject({ state: "Unknown", reason: "ClusterDeleted" });
  });

  it("stays rolled back when only the ClassRuntime records the failure", async () => {
    const mesh = await running(["a"]);
    mesh.deploy("bad");
    await mesh.run(30);
    await mesh.kill("a-1");
    mesh.loseStatuses();
    await mesh.lead("a-2");
    await mesh.run(60);
    expect([mesh.cluster("a").writes, mesh.status.rollout]).toEqual([[1, 2, 1], "rolled-back"]);
  });

  it("tolerates a short failure, but not a lasting one after being briefly available", async () => {
    const mesh = await running(["a"]);
    mesh.deploy("bad");
    await mesh.run(10);
    mesh.cluster("a").report("Available");
    await mesh.run(60);
    expect(mesh.status.rollout).toBe("complete");
    mesh.deploy("good");
    await mesh.run(8);
    mesh.cluster("a").report("Degraded");
    await mesh.run(60);
    expect(mesh.revisions).toEqual([2]);
  });

  it("gives a pod a minute to be scheduled, in case it waits for the old pod's pin", async () => {
    const mesh = await running(["a"]);
    mesh.deploy("slow");
    await mesh.run(5);
    mesh.cluster("a").report("Degraded", "Unschedulable");
    await mesh.run(55);
    expect(mesh.revisions).toEqual([2]);
    await mesh.run(10);
    expect(mesh.revisions).toEqual([1]);
  });

  it("is not rolled back for failures after it has completed", async () => {
    const mesh = await running();
    mesh.deploy("better");
    await mesh.run(60);
    mesh.cluster("a").report("Degraded");
    await mesh.kill("a-1");
    await mesh.lead("a-2");
    await mesh.run(1_000);
    expect(mesh.status).toMatchObject({ state: "Degraded", rollout: "complete" });
  });

  it("pauses instead if automatic rollback is off", async () => {
    const mesh = await running();
    mesh.deploy("bad", { rollout: { ...defaultRolloutPolicy, autoRollback: false } });
    await mesh.run(1_000);
    expect([mesh.revisions, mesh.status.isSettled]).toEqual([[2, 1], true]);
  });

  it("skips an unreachable cluster, which catches up later", async () => {
    const mesh = await running();
    await mesh.kill("a-1");
    mesh.deploy("better");
    await mesh.run(25);
    expect(mesh.revisions).toEqual([1, 1]);
    await mesh.run(10);
    await mesh.lead("a-1");
    await mesh.run(1);
    expect(mesh.revisions).toEqual([1, 2]);
    await mesh.run(30);
    expect(mesh.status).toMatchObject({ state: "Available", rollout: "complete" });
  });

  it("rolls back past an unfinished update that added a cluster", async () => {
    const mesh = await running(["a", "b"], ["a"]);
    mesh.deploy("bad-in-b");
    await mesh.run(15);
    expect(mesh.revisions).toEqual([2, 2]);
    mesh.deploy("bad");
    await mesh.run(60);
    expect([mesh.revisions, mesh.status.state]).toEqual([[1, 0], "Available"]);
  });

  it("rolls back to an update that only a long-unreachable cluster missed", async () => {
    const mesh = await running();
    await mesh.kill("b-1");
    mesh.deploy("better");
    await mesh.run(700);
    mesh.deploy("bad");
    await mesh.run(60);
    await mesh.lead("b-1");
    await mesh.run(5);
    expect([mesh.revisions, mesh.status.state]).toEqual([[2, 2], "Available"]);
  });

  it("waits for a cluster that becomes unreachable during its turn", async () => {
    const mesh = await running();
    mesh.deploy("fatal");
    await mesh.run(2);
    await mesh.kill("a-1");
    await mesh.run(1_000);
    expect(mesh.revisions).toEqual([2, 1]);
    expect(mesh.status.units[0]?.reason).toBe("ClusterUnreachable");
  });

  it("is removed from the old cluster only once the new one has taken over", async () => {
    const mesh = await running(["a", "b"], ["a"]);
    mesh.deploy("bad", { targetClusters: ["b"] });
    await mesh.run(60);
    expect([mesh.revisions, mesh.cluster("b").writes, mesh.status.rollout]).toEqual([
      [1, 0],
      [2],
      "rolled-back",
    ]);
    mesh.deploy("good", { targetClusters: ["b"] });
    await mesh.run(12);
    expect(mesh.revisions).toEqual([1, 3]);
    await mesh.run(3);
    expect([mesh.revisions, mesh.cluster("a").objectDeletions, mesh.status.state]).toEqual([
      [0, 3],
      0,
      "Available",
    ]);
  });
});

describe("a rollout under interference", () => {
  it("restores a ClassRuntime that was edited or deleted", async () => {
    const mesh = await running(["a"]);
    const cluster = mesh.cluster("a");
    const spec = cluster.runtime?.spec;
    if (spec) cluster.put({ namespace: "apps", name: NAME, spec: { ...spec, functions: [] } });
    await mesh.run(5);
    expect(cluster.runtime?.spec).toEqual(spec);
    cluster.remove();
    await mesh.run(5);
    expect(cluster.runtime?.spec).toEqual(spec);
    expect(mesh.events.filter((event) => event.includes("unit"))).toEqual([
      "a unit.restored",
      "a unit.restored",
    ]);
  });

  it("changes nothing when signed records disappear", async () => {
    const mesh = await running(["a"]);
    mesh.delete(true);
    mesh.deploy("better");
    await mesh.run(60);
    for (const kept of [2, 1, 0]) {
      mesh.publish(mesh.entries.slice(0, kept));
      await mesh.lead("a-1");
      await mesh.run(60);
      expect([mesh.revisions, mesh.cluster("a").objectDeletions]).toEqual([[3], 1]);
    }
  });

  it("replaces an overruled revision with a winner that has a lower number", async () => {
    const mesh = await running(["a"]);
    for (const image of ["better", "best"]) {
      mesh.deploy(image);
      await mesh.run(60);
    }
    const winner = mesh.entries.slice(1, 2).map((entry) => ({ ...entry, id: "concurrent", version: 10 }));
    mesh.publish([...mesh.entries.slice(0, 1), ...winner]);
    await mesh.run(60);
    expect(mesh.cluster("a").writes).toEqual([1, 2, 3, 2]);
  });

  it("reaches the same result if two servers act as leader at once", async () => {
    const mesh = await running();
    await mesh.lead("a-2");
    mesh.deploy("bad-in-b");
    await mesh.run(120);
    await mesh.kill("a-2");
    await mesh.run(5);
    expect(mesh.cluster("a").writes).toEqual([1, 2, 1]);
    expect(mesh.status).toMatchObject({ state: "Available", rollout: "rolled-back" });
  });
});

describe("a deletion", () => {
  it("keeps the volumes unless the user asks to delete them", async () => {
    const mesh = await running(["a"]);
    mesh.delete(true);
    await mesh.run(60);
    expect(mesh.cluster("a").volumeRequests).toEqual(["retain"]);
    mesh.delete(false, true);
    await mesh.run(60);
    expect(mesh.cluster("a").volumeRequests).toEqual(["retain", "delete"]);
  });

  it("keeps the objects unless the user asks to delete them", async () => {
    const mesh = await running();
    mesh.delete(false);
    expect(mesh.status.state).toBe("Deleting");
    await mesh.run(1);
    expect([mesh.revisions, mesh.status.state, mesh.cluster("a").objectDeletions]).toEqual([
      [0, 0],
      "Deleted",
      0,
    ]);
    mesh.delete(true);
    await mesh.run(60);
    expect(mesh.cluster("a").objectDeletions).toBe(1);
  });

  it("cannot be replayed to delete the objects of a later deployment", async () => {
    const mesh = await running(["a"]);
    for (const act of [() => mesh.delete(true), () => mesh.deploy("good"), () => mesh.delete(false)]) {
      act();
      await mesh.run(5);
    }
    const { entries } = mesh;
    // The deletion alone; then the revision before it, and the deletion again.
    for (const kept of [2, 1, 2]) {
      mesh.publish(entries.slice(0, kept));
      await mesh.lead("a-1");
      await mesh.run(5);
    }
    expect(mesh.cluster("a").objectDeletions).toBe(1);
    mesh.publish(entries);
    mesh.delete(true);
    await mesh.run(5);
    expect(mesh.cluster("a").objectDeletions).toBe(2);
  });

  it("reaches a cluster that was unreachable until after the name was reused", async () => {
    const mesh = await running(["a"]);
    await mesh.kill("a-1");
    mesh.delete(true);
    mesh.deploy("good");
    await mesh.lead("a-1");
    await mesh.run(5);
    expect([mesh.revisions, mesh.cluster("a").objectDeletions]).toEqual([[3], 1]);
  });
});

describe("any history of updates and crashes", () => {
  const ids = ["a", "b", "c"];
  const cluster = fc.constantFrom(...ids);
  const action = fc.oneof(
    fc.record({
      image: fc.constantFrom("good", "bad", "bad-in-b", "bad-in-c"),
      targetClusters: fc.shuffledSubarray(ids, { minLength: 1 }),
    }),
    fc.record({ crash: cluster, successor: fc.constantFrom(1, 2), downSeconds: fc.nat(50) }),
    fc.record({ remove: cluster }),
  );

  it("converges on one working revision, and a good update then reaches its clusters", async () => {
    const property = fc.asyncProperty(
      fc.array(fc.tuple(action, fc.nat(40)), { maxLength: 8 }),
      async (steps) => {
        const mesh = await running(ids);
        for (const [step, seconds] of steps) {
          if ("image" in step) mesh.deploy(step.image, { targetClusters: step.targetClusters });
          else if ("remove" in step) mesh.cluster(step.remove).remove();
          else {
            for (const server of [1, 2]) await mesh.kill(`${step.crash}-${server}`);
            await mesh.run(step.downSeconds);
            await mesh.lead(`${step.crash}-${step.successor}`);
          }
          await mesh.run(seconds);
        }
        await mesh.run(120);
        expect(mesh.status).toMatchObject({ state: "Available", isSettled: true });
        expect(new Set(mesh.revisions.filter((revision) => revision > 0)).size).toBe(1);
        expect(mesh.clock.pendingTimers).toBe(0);

        mesh.deploy("good", { targetClusters: ["c", "a"] });
        await mesh.run(60);
        expect(mesh.revisions).toEqual([mesh.entries.length, 0, mesh.entries.length]);
        expect([mesh.status.rollout, mesh.clock.pendingTimers]).toEqual(["complete", 0]);
      },
    );
    await fc.assert(property, { numRuns: 40 });
  });
});

it("keeps showing the earlier address after an update of the host is rolled back", async () => {
  const mesh = await RolloutMesh.start(["a"]);
  for (const image of ["good", "bad"]) {
    mesh.deploy(image, { web: { image, host: `${image}.example` } });
    await mesh.run(1_000);
  }
  expect(mesh.status).toMatchObject({ rollout: "rolled-back", urls: ["http://good.example"] });
});
