import { randomInteger } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import { contextOf, OperationsWorld, planOf } from "./testing/operations.fixture.ts";
import type { OperationPlan } from "./use-cases.ts";

describe("operations under random faults", () => {
  const seeds = Array.from({ length: 12 }, (_, index) => index + 1);
  it.each(seeds)("always finish, and never run a step twice concurrently (seed %i)", (seed) => live(seed));
  it.each(seeds.slice(0, 6))("always finish when nodes may be skipped (seed %i)", (seed) =>
    live(seed, { onAway: "leave-out" }),
  );

  async function live(seed: number, given: Partial<OperationPlan> = {}): Promise<void> {
    const world = await new OperationsWorld(5, seed).start();
    const { machines, random } = world;
    world.makingMs = () => 1_000 + randomInteger(random, 15_000);
    const nodes = Array.from({ length: 8 }, (_, index) => ({
      id: machines[randomInteger(random, machines.length)]?.id ?? "",
      after: Array.from({ length: index }, (_each, before) => before).filter(() => random.next() < 0.25),
    }));
    if (random.next() < 0.3) world.broken.add(`thing-${randomInteger(random, 8)}`);
    const { id } = await world.finish(world.of(0).start(planOf(nodes, given), contextOf()));
    await world.clock.advance(1_500);
    for (let round = 0; round < 12; round++) {
      const machine = machines[randomInteger(random, machines.length)];
      if (machine === undefined) continue;
      const dice = random.next();
      if (dice < 0.35) {
        if (machine.process === undefined) await world.finish(world.begin(machine));
        else world.kill(machine);
      } else if (dice < 0.6) {
        const side = machines.filter(() => random.next() < 0.5).map((each) => each.id);
        world.hub.partition([side, machines.map((each) => each.id).filter((each) => !side.includes(each))]);
      } else if (dice < 0.85) {
        world.hub.healAll();
      } else if (dice < 0.92 && machine.process !== undefined) {
        await world.finish(machine.process.operations.cancel(id, contextOf()).catch(() => undefined));
      }
      await world.clock.advance(1_000 + randomInteger(random, 20_000));
    }
    world.hub.healAll();
    for (const machine of machines)
      if (machine.process === undefined) await world.finish(world.begin(machine));
    const states = () => machines.map((_, index) => world.of(index).get(id).state);
    const things = () => machines.reduce((sum, machine) => sum + machine.things.size, 0);
    const leftOut = () =>
      world
        .of(0)
        .get(id)
        .steps.filter(({ state }) => state === "waiting").length;
    const expected = () => 8 - (given.onAway === undefined ? 0 : leftOut());
    // If the two sides reached different results, they converge on one.
    const isSettled = () =>
      new Set(states()).size === 1 &&
      (states()[0] === "done"
        ? things() === expected()
        : world.of(0).get(id).endedAt !== null && things() === 0);
    await world.until(`it has ended: ${states().join()}`, isSettled, 1_200_000);
    expect(world.violations).toEqual([]);
  }
});
