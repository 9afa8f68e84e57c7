import { pick, seededRandom } from "@pi-controller/runtime";
import { BlocksAreLearnedInTime } from "./invariants/learning-time.ts";
import { OutputsFollowModel } from "./invariants/outputs.ts";
import { ProcessesEnd } from "./invariants/processes.ts";
import { between } from "./outputs/house.ts";
import { clockChangesOf } from "./outputs/model/berlin-time.ts";
import { WatchedNode } from "./outputs/watched-node.ts";
import type { Fault } from "./plan/fault.ts";
import type { Parts } from "./run.ts";
import { Householders } from "./workload/householders.ts";
import { START_MS, type World } from "./world/world.ts";

/** Within the tolerance of time rules, beyond it, and beyond the three hours in which nothing repeats. */
const JUMPS_MINUTES = [1.5, 3, 8, 240];

/** Devices and rules on every member, checked against a model of the manual. */
export function outputParts(): Parts {
  const nodes: WatchedNode[] = [];
  return {
    install(world) {
      nodes.push(...world.machines.map((machine) => new WatchedNode(world, machine)));
      for (const node of nodes) node.install();
    },
    workloads: [new Householders(nodes)],
    invariants: [new OutputsFollowModel(nodes), new BlocksAreLearnedInTime(nodes), new ProcessesEnd()],
    aim(world, fault) {
      // The model cannot tell how far an interrupted hand-over has got.
      if (fault.kind === "kill" && world.machines[fault.machine]?.state === "stopping") return [];
      if (fault.kind === "old-disk") return nodes[fault.machine]?.card.prepareImage() === true ? [fault] : [];
      // Pis on one supply boot together, with the same wrong time.
      if (fault.kind === "stale-clock" && world.random(`aim ${fault.atMs}`).next() < 0.5)
        return world.machines.map(({ index }) => ({ ...fault, machine: index }));
      return aimAtTimeRules(world, fault);
    },
  };
}

/** Shortly before the clocks change in spring or in autumn, or on an ordinary day. */
export function outputsStartOf(seed: number): number {
  const random = seededRandom(seed);
  const year = new Date(START_MS).getUTCFullYear() + 1;
  const { autumnMs, springMs } = clockChangesOf(year);
  const eventMs = pick(random, [springMs, springMs, autumnMs, Date.UTC(year, 0, 1, 23)]) ?? springMs;
  return eventMs - Math.round(between(random, 30_000, 110_000));
}

/** Lets clocks jump by minutes or hours, and often all of them, because a majority would outvote a single one. */
function aimAtTimeRules(world: World, fault: Fault): readonly Fault[] {
  if (fault.kind !== "clock-jump") return [fault];
  const random = world.random(`aim ${fault.atMs}`);
  const byMs =
    Math.sign(fault.byMs) * Math.round((pick(random, JUMPS_MINUTES) ?? 1) * between(random, 55_000, 65_000));
  const machines = random.next() < 0.6 ? world.machines.map(({ index }) => index) : [fault.machine];
  return machines.map((machine) => ({ ...fault, machine, byMs }));
}
