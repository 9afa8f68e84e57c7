// The real plan of a creation, run by real coordinators on the virtual clock. Its steps only take time.
import type { OperationView } from "@pi-controller/operations";
import { contextOf, OperationsWorld } from "@pi-controller/operations/testing";
import { describe, expect, it } from "vitest";
import { plannedNodeSchema } from "../contract/index.ts";
import { clusterMembers, clusterRecord } from "../testing/members.fixture.ts";
import { planCreation } from "./create-cluster.ts";

type Steps = OperationView["steps"];

const runs = (ids: RegExp) => (steps: Steps) =>
  steps.some(({ id, state }) => ids.test(id) && state === "running");

const PHASES = Object.entries({
  "the nodes are prepared": runs(/^prepare\./),
  "the files are fetched": runs(/^fetch\./),
  "the first server starts": runs(/^start\./),
  "further servers join": runs(/^join\.pi-[23]/),
  "the agent joins": runs(/^join\.pi-4/),
  "the last step has just ended": (steps: Steps) => steps.every(({ state }) => state === "done"),
});

/** Creates a cluster of three servers and an agent, and stops the clock in one phase. */
async function createUntil(isInPhase: (steps: Steps) => boolean) {
  const world = await new OperationsWorld(4).start();
  let attempts = 0;
  world.makingMs = () => {
    attempts++;
    return 1_000;
  };
  const nodes = clusterMembers("sssa").map((member, index) =>
    plannedNodeSchema.parse({ ...member, node: world.machines[index]?.id, reason: "", findings: [] }),
  );
  const plan = planCreation({
    record: clusterRecord(),
    nodes,
    architectures: new Set(["arm64"]),
    timeFrom: [],
  });
  const steps = plan.steps.map((step) => ({ ...step, action: "things.make", input: { name: step.id } }));
  const { id } = await world.finish(world.of(0).start({ ...plan, steps }, contextOf()));
  const viewAt = (index: number) => world.of(index).get(id);

  // The agent has the last step, so it is the first to see that all steps are done.
  await world.until("the agent knows the coordinator", () => viewAt(3).coordinator !== null);
  const coordinator = world.machines.find((machine) => machine.id === viewAt(3).coordinator);
  while (!isInPhase(viewAt(3).steps)) {
    expect(viewAt(3)).toMatchObject({ state: "running", coordinator: coordinator?.id });
    await world.clock.advance(10);
  }
  if (coordinator === undefined) throw new Error("Nobody coordinates the creation");
  const others = world.machines.filter((machine) => machine !== coordinator);

  return {
    world,
    coordinator,
    others,
    /** The number of step attempts beyond one per step. */
    repeats: () => attempts - steps.length,
    takeOver: () =>
      world.until("another node has taken over", () =>
        others.every((other) => viewAt(world.machines.indexOf(other)).coordinator !== coordinator.id),
      ),
    expectDone: async () => {
      const hasEnded = ({ endedAt, state }: OperationView) => state === "done" && endedAt !== null;
      await world.until("all see it done", () => nodes.every((_, index) => hasEnded(viewAt(index))));
      const made = world.machines.flatMap(({ things }) => [...things]);
      expect(Object.fromEntries(made)).toEqual(Object.fromEntries(steps.map((step) => [step.id, "whole"])));
      expect(world.violations).toEqual([]);
    },
  };
}

describe("creating a cluster", () => {
  it.each(PHASES)("survives a coordinator that is killed when %s", async (_phase, isInPhase) => {
    const { world, coordinator, expectDone, repeats, takeOver } = await createUntil(isInPhase);
    const interrupted = coordinator.acting.size;
    world.kill(coordinator);
    await takeOver();
    await world.finish(world.begin(coordinator));
    await expectDone();
    expect(repeats()).toBe(interrupted);
  });

  it.each(PHASES)("survives a coordinator that is cut off when %s", async (_phase, isInPhase) => {
    const { world, coordinator, expectDone, others, repeats, takeOver } = await createUntil(isInPhase);
    world.hub.partition([[coordinator.id], others.map(({ id }) => id)]);
    await takeOver();
    world.hub.healAll();
    await expectDone();
    expect(repeats()).toBe(0);
  });
});
