import { pick } from "@pi-controller/runtime";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import type { Fault } from "./fault.ts";

/** The share of faults that are aimed. The others hit the machines that the plan names. */
const AIMED = 0.75;
/** The share of aimed faults that hit a whole group at once, as a power cut does. */
const CORRELATED = 0.15;

/**
 * Redirects a fault at machines that have a role at this moment. In a mesh of twenty, most random faults would miss them.
 *
 * @param groups the machines of each role, such as the voters and the holders of locks
 */
export function aimFault(
  world: World,
  fault: Fault,
  groups: readonly (readonly SimulatedMachine[])[],
): readonly Fault[] {
  // Each fault has its own random numbers, so that shrinking a plan does not change the others.
  const random = world.random(`aim ${fault.atMs}`);
  const group =
    pick(
      random,
      groups.filter(({ length }) => length > 0),
    )?.map(({ index }) => index) ?? [];
  const victim = pick(random, group);
  if (victim === undefined || random.next() >= AIMED) return [fault];
  if (fault.kind === "partition") {
    const isAlone = random.next() < 0.5;
    return [{ ...fault, machines: isAlone ? [victim] : [...new Set([victim, ...fault.machines])] }];
  }
  if (fault.kind === "cut-links") {
    const others = [...new Set(groups.flat())].filter(({ index }) => index !== victim && random.next() < 0.6);
    const links = others.map(({ index }) => {
      const [from, to] = random.next() < 0.5 ? [victim, index] : [index, victim];
      return { from, to, bothWays: random.next() < 0.5 };
    });
    return [{ ...fault, links }];
  }
  const victims = random.next() < CORRELATED ? group : [victim];
  return victims.map((machine) => ({ ...fault, machine }));
}
