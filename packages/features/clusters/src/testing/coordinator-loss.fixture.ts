// Runs a real plan with real coordinators on the virtual clock. Its steps only take time.
import assert from "node:assert/strict";
import type { OperationPlan, OperationView } from "@pi-controller/operations";
import { contextOf, OperationsWorld } from "@pi-controller/operations/testing";

const END = "the end";

export interface CoordinatorLoss {
  /** One of `momentsOf(plan)`. */
  readonly at: string;
  /** `killed` by default. */
  readonly how?: "killed" | "cut off";
}

/** The id of each step, and the moment at which the last one has just ended. */
export function momentsOf({ steps }: Pick<OperationPlan, "steps">): string[] {
  return [...steps.map(({ id }) => id), END];
}

/**
 * Takes a plan's coordinator away at one moment, and brings it back once another node has taken over.
 *
 * @throws Error unless the operation finishes, with its steps in order, and only interrupted steps are repeated
 */
export async function loseCoordinator(
  plan: OperationPlan,
  { at, how = "killed" }: CoordinatorLoss,
): Promise<void> {
  const { attempts, viewAt, world } = await startPlan(plan);
  const { machines } = world;
  const made = () => new Map(machines.flatMap(({ things }) => [...things]));
  const isAllMade = () => plan.steps.every(({ id }) => made().get(id) === "whole");
  const findCoordinator = () => machines.find((machine) => viewAt(machine)?.coordinator === machine.id);
  const deadlineMs = world.clock.monotonic() + 60_000 * plan.steps.length;
  while (!(at === END ? isAllMade() : made().has(at))) {
    assert(world.clock.monotonic() < deadlineMs, `The operation never reached ${at}`);
    await world.clock.advance(at === END ? 5 : 100);
  }
  const coordinator = findCoordinator();
  // A coordinator that runs the last step itself ends the operation at once.
  assert(coordinator !== undefined || at === END, "Nobody coordinates the operation");
  const interrupted = how === "killed" ? (coordinator?.acting.size ?? 0) : 0;

  if (coordinator !== undefined) {
    const others = machines.filter((machine) => machine !== coordinator);
    if (how === "killed") world.kill(coordinator);
    else world.hub.partition([[coordinator.id], others.map(({ id }) => id)]);
    await world.until("another node has taken over", () =>
      others.every((other) => viewAt(other)?.coordinator !== coordinator.id),
    );
    if (how === "killed") await world.finish(world.begin(coordinator));
    else world.hub.healAll();
  }

  await world.until("all see it done", () =>
    machines.map(viewAt).every((view) => view?.state === "done" && view.endedAt !== null),
  );
  assert(isAllMade(), "A step was left unfinished");
  assert.deepEqual(world.violations, []);
  assert.equal(attempts(), plan.steps.length + interrupted);
}

async function startPlan(plan: OperationPlan) {
  const nodes = [...new Set(plan.steps.map(({ node }) => node))];
  // A plan for one node needs a second one to take over.
  const world = await new OperationsWorld(Math.max(nodes.length, 2)).start();
  let attempts = 0;
  world.makingMs = () => {
    attempts++;
    const made = new Map(world.machines.flatMap(({ things }) => [...things]));
    const early = plan.steps.filter(
      ({ after, id }) => made.has(id) && after.some((it) => made.get(it) !== "whole"),
    );
    world.violations.push(...early.map(({ id }) => `${id} started too early`));
    return 1_000;
  };
  const steps = plan.steps.map((step) => ({
    ...step,
    node: world.machines[nodes.indexOf(step.node)]?.id ?? step.node,
    action: "things.make",
    input: { name: step.id },
  }));
  await world.finish(world.of(0).start({ ...plan, steps }, contextOf()));
  const viewAt = ({ process }: OperationsWorld["machines"][number]): OperationView | undefined =>
    process?.operations.list({ limit: 1 }).items[0];
  return { world, viewAt, attempts: () => attempts };
}
