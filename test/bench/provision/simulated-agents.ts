import { plannedNodeSchema } from "@pi-controller/clusters";
import { clusterRecord, planCreation } from "@pi-controller/clusters/testing";
import { contextOf, OperationsWorld } from "@pi-controller/operations/testing";

/**
 * How long a mesh takes to carry out the plan of a cluster with one server, on a virtual clock: real peers' operations and
 * documents over a simulated network, with steps that take 5 s each.
 *
 * @returns seconds from the request until the peer that was asked knows that all is done
 */
export async function secondsWithAgents(agents: number): Promise<number> {
  const world = await new OperationsWorld(agents + 1).start();
  const nodes = world.machines.map(({ id }, index) =>
    plannedNodeSchema.parse({
      node: id,
      name: `pi-${index}`,
      kubeName: `pi-${index}`,
      role: index === 0 ? "server" : "agent",
      reason: "",
      findings: [],
    }),
  );
  const plan = planCreation({
    record: clusterRecord(),
    nodes,
    architectures: new Set(["arm64"]),
    timeFrom: [],
  });
  const steps = plan.steps.map((step) => ({ ...step, action: "things.make", input: { name: step.id } }));
  const startedMs = world.clock.monotonic();
  const { id } = await world.finish(world.of(0).start({ ...plan, steps }, contextOf()));
  await world.until("all is done", () => world.of(0).get(id).state === "done", 600_000);
  return (world.clock.monotonic() - startedMs) / 1_000;
}
