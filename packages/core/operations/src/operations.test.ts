import { decodeJson, encodeJson } from "@pi-controller/mesh";
import { describe, expect, it } from "vitest";
import { rollbackResults } from "./contract/index.ts";
import { operationView } from "./operation-view.ts";
import {
  type OperationRun,
  outcomesCollection,
  partKey,
  runsCollection,
  type StepOutcome,
} from "./records.ts";
import { contextOf, OperationsWorld, planOf } from "./testing/operations.fixture.ts";
import type { OperationPlan } from "./use-cases.ts";
import { stepMethod } from "./wire.ts";

const wholes = (world: OperationsWorld) =>
  world.machines.map(({ things }) => [...things.values()].filter((state) => state === "whole").length);

describe("an operation", () => {
  it("runs its steps in order, and shows its progress on every node", async () => {
    const world = await new OperationsWorld(3).start();
    const [a, b, c] = world.machines.map(({ id }) => id) as [string, string, string];
    const plan = planOf([{ id: a }, { id: b, after: [0] }, { id: c, after: [0] }]);
    expect(world.of(0).preview(plan, contextOf())).toMatchObject({ state: "planned", progress: 0 });
    const { id } = await world.finish(world.of(0).start(plan, contextOf()));
    await world.until("the first step runs", () => world.of(2).get(id).steps[0]?.message === "Making it");
    expect(
      world
        .of(1)
        .get(id)
        .steps.map(({ state }) => state),
    ).toEqual(["running", "waiting", "waiting"]);
    expect(world.of(1).get(id).progress).toBeCloseTo(1 / 6);
    await world.until("both others run", () =>
      world
        .of(0)
        .get(id)
        .steps.slice(1)
        .every(({ state }) => state === "running"),
    );
    await world.until("it is done", () =>
      world.machines.every((_, at) => world.of(at).get(id).state === "done"),
    );
    expect(wholes(world)).toEqual([1, 1, 1]);
    expect(world.of(2).list({ limit: 10 })).toMatchObject({ total: 1, items: [{ id, by: "ada" }] });
  });

  it("is rolled back when a step fails, and does not block the next one", async () => {
    const world = await new OperationsWorld(3).start();
    const nodes = world.machines.map(({ id }, index) => ({ id, after: index === 2 ? [0, 1] : [] }));
    world.broken.add("thing-2");
    const { id } = await world.finish(world.of(0).start(planOf(nodes), contextOf()));
    await expect(world.finish(world.of(1).start(planOf(nodes), contextOf()))).rejects.toMatchObject({
      code: "ABORTED",
    });
    await world.until("it has failed", () => world.of(1).get(id).state === "failed");
    expect(world.machines.flatMap(({ things }) => [...things])).toEqual([]);
    expect(world.of(1).get(id).problem).toMatchObject({ step: "make-2", message: "It broke" });
    world.broken.clear();
    const next = await world.finish(world.of(1).start(planOf(nodes), contextOf()));
    await world.until("the next is done", () => world.of(0).get(next.id).state === "done");
  });

  it("is rolled back when it is cancelled", async () => {
    const world = await new OperationsWorld(2).start();
    const nodes = world.machines.map(({ id }, index) => ({ id, after: index === 1 ? [0] : [] }));
    const { id } = await world.finish(world.of(0).start(planOf(nodes), contextOf()));
    await world.until("the second step runs", () => world.of(0).get(id).steps[1]?.state === "running");
    expect(await world.finish(world.of(1).cancel(id, contextOf()))).toMatchObject({ state: "undoing" });
    await world.until("it is cancelled", () => world.of(0).get(id).state === "cancelled");
    expect(world.machines.flatMap(({ things }) => [...things])).toEqual([]);
    await expect(world.finish(world.of(1).cancel(id, contextOf()))).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
    });
  });

  it.each([
    ["cannot be undone", "things.keep", []],
    ["say what stays", "things.leave", ["It stays"]],
  ])("does not show cancelled steps as rolled back if they %s", async (_, action, notes) => {
    const world = await new OperationsWorld(2).start();
    const plan = planOf(world.machines.map(({ id }, index) => ({ id, after: index === 1 ? [0] : [] })));
    const steps = plan.steps.map((step) => ({ ...step, action }));
    const { id } = await world.finish(world.of(0).start({ ...plan, steps }, contextOf()));
    await world.until("the second step runs", () => world.of(0).get(id).steps[1]?.state === "running");
    await world.finish(world.of(1).cancel(id, contextOf()));
    await world.until("it is cancelled", () => world.of(0).get(id).state === "cancelled");
    await world.clock.advance(10_000);
    const view = world.of(0).get(id);
    expect(view.steps.map(({ state }) => state)).toEqual(["done", "failed"]);
    expect(rollbackResults(view)).toEqual([
      `“${steps[1]?.title}” was interrupted, and not rolled back`,
      ...notes,
    ]);
  });

  it("is not resumed after a restart until the peer has synced with the mesh", async () => {
    const world = await new OperationsWorld(1).start();
    const [machine = expect.unreachable()] = world.machines;
    const { id } = await world.finish(world.of(0).start(planOf([{ id: machine.id }]), contextOf()));
    await world.until("the step runs", () => machine.acting.size > 0);
    world.kill(machine);
    const { promise, resolve } = Promise.withResolvers<void>();
    world.caughtUp = promise;
    await world.finish(world.begin(machine));
    await world.clock.advance(15_000);
    expect(wholes(world)).toEqual([0]);
    resolve();
    await world.until("it is done", () => world.of(0).get(id).state === "done");
  });

  it("fails without undoing a finished irreversible step or waiting for its node", async () => {
    const world = await new OperationsWorld(2).start();
    const [first, second] = world.machines;
    if (first === undefined || second === undefined) throw new Error("Two machines are needed");
    const plan = planOf([{ id: first.id }, { id: second.id, after: [0] }]);
    const steps = plan.steps.map((step) => ({ ...step, action: "things.spend" }));
    world.broken.add("thing-1");
    const { id } = await world.finish(world.of(1).start({ ...plan, steps }, contextOf()));
    await world.until("the second step runs", () => world.of(1).get(id).steps[1]?.state === "running");
    await world.end(first);
    await world.until("it has failed", () => world.of(1).get(id).state === "failed", 30_000);
    await world.finish(world.begin(first));
    await world.clock.advance(60_000);
    expect(world.of(1).get(id).steps).toMatchObject([{ state: "done" }, { state: "undone" }]);
  });

  it("resumes within seconds when its coordinator is killed", async () => {
    const world = await new OperationsWorld(4).start();
    const [a, b] = world.machines;
    const plan = planOf([{ id: a?.id ?? "" }, { id: b?.id ?? "", after: [0] }]);
    const { id } = await world.finish(world.of(0).start(plan, contextOf()));
    await world.until("it runs", () => world.of(0).get(id).steps[0]?.state === "running");
    const coordinator = world.machines.find((machine) => machine.id === world.of(0).get(id).coordinator);
    if (coordinator === undefined) throw new Error("Nobody coordinates it");
    world.kill(coordinator);
    const left = world.machines.findIndex(({ process }) => process !== undefined);
    await world.until(
      "another one has taken over",
      () => world.of(left).get(id).coordinator !== coordinator.id,
      10_000,
    );
    await world.finish(world.begin(coordinator));
    await world.until("it is done", () => world.of(left).get(id).state === "done");
    expect(world.violations).toEqual([]);
  });

  it("announces a takeover once, with the name of the lost coordinator", async () => {
    const world = await new OperationsWorld(4).start();
    const plan = planOf([{ id: world.machines[0]?.id ?? "" }]);
    const { id } = await world.finish(world.of(0).start(plan, contextOf()));
    await world.until("it runs", () => world.of(0).get(id).steps[0]?.state === "running");
    const coordinator = world.machines.find((machine) => machine.id === world.of(0).get(id).coordinator);
    if (coordinator === undefined) throw new Error("Nobody coordinates it");
    world.kill(coordinator);
    await world.clock.advance(10_000);
    expect(world.events.filter(({ type }) => type === "operation.taken-over")).toMatchObject([
      { data: { operation: id, from: coordinator.id.slice(0, 6) } },
    ]);
  });

  it("restores its real coordinator after a stale claim wins the merge", async () => {
    const world = await new OperationsWorld(3).start();
    world.makingMs = () => 60_000;
    const [a, b] = world.machines.map(({ id }) => id) as [string, string];
    const { id } = await world.finish(world.of(0).start(planOf([{ id: a }]), contextOf()));
    await world.until("it runs", () => world.of(0).get(id).steps[0]?.state === "running");
    const runs = processOf(world, 0).documents.mesh.collection(runsCollection);
    for (const behind of [0, 1]) {
      const run = runs.get(id) as OperationRun;
      const claim = { ...run, term: run.term - behind, coordinator: run.coordinator === a ? b : a };
      await world.finish(runs.put(id, claim));
      await world.until("it is corrected", () => world.of(0).get(id).coordinator === run.coordinator, 10_000);
    }
    await world.until("it is done", () => world.of(0).get(id).state === "done");
    expect(world.violations).toEqual([]);
  });

  it("stays finished when a stale coordinator's claim wins the merge", async () => {
    const world = await new OperationsWorld(3).start();
    const plan = planOf(world.machines.map(({ id }) => ({ id })));
    const { id } = await world.finish(world.of(0).start(plan, contextOf()));
    await world.until("it is done", () => world.of(0).get(id).state === "done");
    const runs = processOf(world, 0).documents.mesh.collection(runsCollection);
    const shown = new Set<string>();
    runs.observe(() => void shown.add(world.of(0).get(id).state));

    await world.finish(runs.put(id, { ...(runs.get(id) as OperationRun), end: null }));
    await world.until("the record is repaired", () => runs.get(id)?.end?.state === "done");
    expect([...shown]).toEqual(["done"]);
  });

  it("fails and names the node when one stays down", async () => {
    const world = await new OperationsWorld(3).start();
    const nodes = world.machines.map(({ id }) => ({ id }));
    const { id } = await world.finish(world.of(0).start(planOf(nodes), contextOf()));
    await world.until("all run", () =>
      world
        .of(0)
        .get(id)
        .steps.every(({ state }) => state === "running"),
    );
    const [, , gone] = world.machines;
    if (gone === undefined) throw new Error("There are three");
    world.kill(gone);
    await world.until("it has failed", () => world.of(0).get(id).state === "failed", 600_000);
    expect(world.of(0).get(id).problem).toMatchObject({ message: "node-c did not respond for 2 minutes" });
    expect(world.of(0).get(id).problem?.advice).toContain("Some changes may remain on node-c");
    // The partial work there is rolled back when the node returns.
    await world.finish(world.begin(gone));
    await world.until("nothing is left", () => gone.things.size === 0);
  });

  describe("that may skip nodes", () => {
    const chain = (world: OperationsWorld) =>
      planOf(
        world.machines.map(({ id }, index) => ({ id, after: index === 0 ? [] : [index - 1] })),
        { onAway: "leave-out" },
      );

    it("skips a node that stays down, and can be run again for it", async () => {
      const world = await new OperationsWorld(4).start();
      const [, , gone] = world.machines;
      if (gone === undefined) throw new Error("There are four");
      const { id } = await world.finish(world.of(0).start(chain(world), contextOf()));
      await world.until("the first step runs", () => world.of(0).get(id).steps[0]?.state === "running");
      world.kill(gone);
      await world.until(
        "it says which node it waits for",
        () => world.of(0).get(id).steps[2]?.message === "node-c is down: waiting for it",
      );
      expect(world.of(0).get(id).steps[3]?.message).toBeNull();
      await world.until("it is done", () => world.of(0).get(id).state === "done", 120_000);
      expect(wholes(world)).toEqual([1, 1, 0, 1]);
      expect(world.of(1).get(id)).toMatchObject({ problem: null, progress: 1 });
      expect(world.of(1).get(id).steps[2]).toMatchObject({
        state: "waiting",
        problem: { message: "node-c did not respond, and was skipped" },
      });
      await world.finish(world.begin(gone));
      await world.clock.advance(60_000);
      expect(wholes(world)).toEqual([1, 1, 0, 1]);
      const next = await world.finish(world.of(2).start(chain(world), contextOf()));
      await world.until("all have it", () => world.of(0).get(next.id).state === "done");
      expect(wholes(world)).toEqual([1, 1, 1, 1]);
    });

    it("skips a node just as quickly if it has only run its preparation step", async () => {
      const world = await new OperationsWorld(4).start();
      const [, , gone] = world.machines;
      if (gone === undefined) throw new Error("There are four");
      const { steps } = chain(world);
      const prepared = steps.map((step, index) => {
        const input = { name: `prepared-${index}` };
        return { ...step, id: `prepare-${index}`, action: "things.prepare", input, after: [] };
      });
      const changed = steps.map((step, index) => ({
        ...step,
        after: index === 0 ? prepared.map(({ id }) => id) : step.after,
      }));
      const plan = { ...chain(world), steps: [...prepared, ...changed] };
      const { id } = await world.finish(world.of(0).start(plan, contextOf()));
      await world.until("the first changes", () => world.of(0).get(id).steps[4]?.state === "running");
      world.kill(gone);
      await world.until("it is done", () => world.of(0).get(id).state === "done", 60_000);
      expect(wholes(world)).toEqual([2, 2, 1, 2]);
    });

    it("rolls back after a later failure without waiting for the skipped node", async () => {
      const world = await new OperationsWorld(4).start();
      const [, gone] = world.machines;
      if (gone === undefined) throw new Error("There are four");
      world.broken.add("thing-3");
      world.kill(gone);
      const { id } = await world.finish(world.of(0).start(chain(world), contextOf()));
      await world.until("it has failed", () => world.of(0).get(id).state === "failed", 100_000);
      expect(world.of(0).get(id).problem).toMatchObject({
        message: "It broke",
        advice: "Take another one",
      });
      expect(wholes(world)).toEqual([0, 0, 0, 0]);
    });

    it("still fails if a node goes down in the middle of its step", async () => {
      const world = await new OperationsWorld(4).start();
      const [, gone] = world.machines;
      if (gone === undefined) throw new Error("There are four");
      const { id } = await world.finish(world.of(0).start(chain(world), contextOf()));
      await world.until("it runs there", () => world.of(0).get(id).steps[1]?.state === "running");
      world.kill(gone);
      await world.until("it has failed", () => world.of(0).get(id).state === "failed", 600_000);
      expect(world.of(0).get(id).problem?.message).toBe("node-b did not respond for 2 minutes");
    });

    it("skips a node that goes down during a step that the others have completed", async () => {
      const world = await new OperationsWorld(4).start();
      const [, gone] = world.machines;
      if (gone === undefined) throw new Error("There are four");
      const plan = chain(world);
      const steps = plan.steps.map((step) => ({ ...step, input: { name: "thing" } }));
      const { id } = await world.finish(world.of(0).start({ ...plan, steps }, contextOf()));
      await world.until("it runs there", () => world.of(0).get(id).steps[1]?.state === "running");
      world.kill(gone);
      await world.until(
        "the next one has its turn",
        () => world.of(0).get(id).steps[2]?.state === "running",
        600_000,
      );
      // It has rolled itself back in the meantime.
      await world.finish(world.begin(gone));
      const own = gone.process?.documents.own.collection(outcomesCollection);
      const key = partKey(id, "make-1");
      const outcome = own?.get(key);
      if (own === undefined || outcome === undefined) throw new Error("It had begun");
      await world.finish(own.put(key, { ...outcome, state: "failed" }));
      await world.until("it is done", () => world.of(0).get(id).state === "done");
      expect(world.of(0).get(id).steps[1]?.problem?.message).toBe("node-b did not respond, and was skipped");
      await world.clock.advance(60_000);
      expect(wholes(world)).toEqual([1, 0, 1, 1]);
      // Simulates what an earlier version writes when it is elected, before another peer takes over.
      const runs = gone.process?.documents.mesh.collection(runsCollection);
      const run = runs?.get(id);
      if (runs === undefined || run === undefined) throw new Error("It has run");
      const problem = { step: "make-1", message: "It broke", advice: "Some changes may remain on node-a" };
      const end = { state: "failed", at: new Date(world.clock.now()).toISOString() } as const;
      const written = { ...run, term: run.term + 1, coordinator: gone.id, problem, end };
      await world.finish(runs.put(id, written));
      await world.until("it is written anew", () => runs.get(id)?.end?.state === "done");
      expect(wholes(world)).toEqual([1, 0, 1, 1]);
    });

    it("is not ended by a peer in a minority partition", async () => {
      const world = await new OperationsWorld(5).start();
      const [alone, ...others] = world.machines.map(({ id }) => id) as [string, ...string[]];
      const { id } = await world.finish(world.of(0).start(chain(world), contextOf()));
      await world.until("all know it", () =>
        world.machines.every((_, at) => world.of(at).list({ limit: 1 }).total === 1),
      );
      world.hub.partition([[alone], others]);
      await world.clock.advance(60_000);
      expect(world.of(0).get(id).state).toBe("running");
      expect(wholes(world).slice(2)).not.toContain(0);
      world.hub.healAll();
      await world.until("it is done", () => world.of(0).get(id).state === "done");
    });
  });

  it("lets a step that is undone after the operation ended query other nodes", async () => {
    const world = await new OperationsWorld(3).start();
    const [a, , gone] = world.machines;
    if (a === undefined || gone === undefined) throw new Error("There are three");
    world.releasedBy = a.id;
    const released: unknown[] = [];
    world.of(0).handle("things.release", async (payload, { isUndoing, node }) => {
      released.push({ payload, isUndoing, node });
    });
    const plan = planOf([{ id: gone.id }]);
    const { id } = await world.finish(world.of(0).start(plan, contextOf()));
    await world.until("it runs", () => world.of(0).get(id).steps[0]?.state === "running");
    world.kill(gone);
    await world.until("it has failed", () => world.of(0).get(id).state === "failed", 600_000);
    await world.finish(world.begin(gone));
    await world.until("nothing is left", () => gone.things.size === 0);
    expect(released).toEqual([{ payload: { name: "thing-0" }, isUndoing: true, node: gone.id }]);
  });

  it("starts only once per idempotency key, which is reserved for ten minutes", async () => {
    const world = await new OperationsWorld(2).start();
    const [a = { id: "" }] = world.machines;
    const context = { ...contextOf(), idempotencyKey: "the-same-again" };
    const start = (given: Partial<OperationPlan>, at = 0) =>
      world.finish(world.of(at).start(planOf([a], given), context));
    const { id } = await start({});
    await world.until("it is done everywhere", () => world.of(1).get(id).state === "done");
    expect(await start({}, 1)).toMatchObject({ id });
    for (const other of [
      { kind: "things.delete" },
      { subject: { type: "things", id: "some" } },
      { title: "Make other things" },
    ]) {
      await expect(start(other, 1)).rejects.toMatchObject({
        code: "INVALID_ARGUMENT",
        details: { fields: [{ field: "Idempotency-Key" }] },
      });
    }
    await world.clock.advance(10 * 60_000);
    expect((await start({})).id).not.toBe(id);
  });

  it("runs only once when two nodes start it at the same time", async () => {
    const world = await new OperationsWorld(3).start();
    const [a, b] = world.machines as [(typeof world.machines)[0], (typeof world.machines)[0]];
    const rivals = await world.finish(
      Promise.all([
        world.of(0).start(planOf([a]), contextOf()),
        world.of(1).start(planOf([b]), contextOf("bob")),
      ]),
    );
    const [older = "", younger = ""] = rivals.map(({ id }) => id).sort();
    const state = (id: string) => world.of(2).get(id).state;
    await world.until("both have ended", () => state(older) === "done" && state(younger) === "failed");
    expect(world.of(2).get(younger).problem?.message).toBe("“Make things” was started at the same time");
    expect(wholes(world).reduce((sum, count) => sum + count)).toBe(1);
    expect(
      world
        .of(2)
        .plans("things.create")
        .map(({ state: it }) => it),
    ).toEqual(["done", "failed"]);
  });

  it("runs no steps if its signature is invalid", async () => {
    const world = await new OperationsWorld(2).start();
    const nodes = world.machines.map(({ id }) => ({ id }));
    const forging = { ...contextOf(), signIntent: async () => "ada/0000" };
    const { id } = await world.finish(world.of(0).start(planOf(nodes), forging));
    await world.until("it has failed", () => world.of(1).get(id).state === "failed", 200_000);
    expect(world.of(1).get(id).problem?.message).toContain("The signature is not valid");
    expect(wholes(world)).toEqual([0, 0]);
  });
});

describe("an operation among newer or hostile peers", () => {
  it("is coordinated even if it requires a right from a later version", async () => {
    const access = { verb: "create", resource: "things-of-tomorrow" } as unknown as OperationPlan["access"];
    const world = await new OperationsWorld(1).start();
    const [a] = world.machines.map(({ id }) => id) as [string];
    const { id } = await world.finish(world.of(0).start(planOf([{ id: a }], { access }), contextOf()));
    await world.until("it is done", () => world.of(0).get(id).state === "done");
  });

  it("finishes even if a member claims the highest possible term", async () => {
    const world = await new OperationsWorld(3).start();
    const [a, b, c] = world.machines.map(({ id }) => id) as [string, string, string];
    const { id } = await world.finish(
      world.of(0).start(planOf([{ id: a }, { id: b, after: [0] }]), contextOf()),
    );
    const { documents, network } = processOf(world, 2);
    const term = Number.MAX_SAFE_INTEGER;
    const claim = encodeJson({ operation: id, step: "make-0", direction: "run", term, waitMs: 0 });
    const answer = await world.finish(network.request(a, stepMethod.name, claim, { timeoutMs: 5_000 }));
    expect(decodeJson(answer)).toMatchObject({ kind: "refused" });
    const run = { id, term, coordinator: c, problem: null, end: null };
    await world.finish(documents.mesh.collection(runsCollection).put(id, run));
    await world.until("it is done", () => world.of(0).get(id).state === "done");
  });

  it("stays done even if a member writes that it failed", async () => {
    const world = await new OperationsWorld(3).start();
    const [a, b, c] = world.machines.map(({ id }) => id) as [string, string, string];
    const { id } = await world.finish(world.of(0).start(planOf([{ id: a }, { id: b }]), contextOf()));
    await world.until("it is done", () => world.of(2).get(id).state === "done");
    const { documents, network } = processOf(world, 2);
    const problem = { step: null, message: "Made up", advice: null };
    const run = { id, term: 900, coordinator: c, problem, end: null };
    await world.finish(documents.mesh.collection(runsCollection).put(id, run));
    const claim = encodeJson({ operation: id, step: "make-0", direction: "undo", term: 901, waitMs: 0 });
    const answer = await world.finish(network.request(a, stepMethod.name, claim, { timeoutMs: 5_000 }));
    expect(decodeJson(answer)).toMatchObject({ kind: "refused" });
    await world.clock.advance(60_000);
    expect(world.of(0).get(id).state).toBe("done");
    expect(wholes(world)).toEqual([1, 1, 0]);
  });
});

function processOf(world: OperationsWorld, index: number) {
  const process = world.machines[index]?.process;
  if (process === undefined) throw new Error(`Machine ${index} is down`);
  return process;
}

it("shows an operation with a skipped node as done, even if an older version marks it failed", () => {
  const at = "2026-01-01T00:00:00.000Z";
  const common = { operation: "1", term: 1, coordinator: "a", problem: null, startedAt: at, endedAt: at };
  const outcomes = new Map<string, StepOutcome>([
    ["make-0", { ...common, step: "make-0", state: "done" }],
    ["make-1", { ...common, step: "make-1", state: "failed" }],
  ]);
  const problem = { step: "make-1", message: "It broke", advice: null };
  const run = { id: "1", term: 2, coordinator: "b", problem, end: { state: "failed", at } } as const;
  const viewOf = (leftOut: string[]) =>
    operationView(
      { id: "1", by: "ada", createdAt: at, plan: { ...planOf([{ id: "a" }, { id: "b" }]), remarks: [] } },
      {
        run: { ...run, leftOut },
        cancellation: undefined,
        outcomes,
        progressOf: () => undefined,
        nameOf: (node) => node,
        isAway: () => false,
      },
    );
  expect(viewOf(["make-1"])).toMatchObject({ state: "done", problem: null });
  expect(viewOf([])).toMatchObject({ state: "failed", problem });
});
