import { describe, expect, it } from "vitest";
import { SimulatedMesh, stateOf } from "../testing/simulated-mesh.ts";
import { SlowCpus } from "../testing/slow-cpus.ts";
import { about, reportOf, SwimDriver } from "../testing/swim-fixture.ts";

describe.each([1, 2])("After a burst of load, a mesh of 20 slow peers (seed %i)", (seed) => {
  async function afterBurst() {
    const mesh = await SimulatedMesh.of(20, seed);
    await mesh.clock.advance(10_000);
    const cpus = new SlowCpus(mesh, 20);
    for (const { id } of mesh.all) cpus.block(id, 2_000 * mesh.random.next());
    await cpus.advance(5_000);
    return { mesh, cpus };
  }

  it("returns to idle traffic without declaring any member dead", async () => {
    const { mesh, cpus } = await afterBurst();
    const sent = () => mesh.all.reduce((sum, { id }) => sum + mesh.hub.countersOf(id).sent.total.messages, 0);
    await cpus.advance(45_000);
    const before = sent();
    await cpus.advance(10_000);
    const perPeerAndSecond = (sent() - before) / 20 / 10;
    expect(perPeerAndSecond).toBeLessThan(6);
    const states = mesh.all.flatMap(({ changes }) => changes.map(({ member }) => member.state));
    expect(states).not.toContain("dead");
  }, 60_000);

  it("still detects a hung member", async () => {
    const { mesh, cpus } = await afterBurst();
    const { id } = mesh.get(3);
    cpus.block(id, Infinity);
    await cpus.advance(20_000);
    expect(mesh.others(id).map((one) => stateOf(one, id))).toEqual(Array(19).fill("dead"));
  }, 60_000);
});

describe("A peer whose probes were answered after 3 s", () => {
  function afterLateAnswers(members: readonly string[], busy: boolean, others = 8) {
    const more = Array.from({ length: others }, (_, index) => `member-${index}`);
    const driver = new SwimDriver().with("member-a", "member-b", "member-c", "tail-a", ...more);
    driver.pass(10_000);
    for (const peer of members) {
      driver.do({ kind: "heard", peer, report: reportOf(peer), updates: [], roundTripMs: 3_000, busy });
    }
    driver.effects.length = 0;
    return driver;
  }
  const THREE = ["member-a", "member-b", "member-c"];
  const isAnswering = (id: string) => id !== "tail-a";

  it("probes only every 3 s", () => {
    const driver = afterLateAnswers(THREE, true);
    driver.pass(9_000);
    expect(driver.probes().filter((id) => id === "tail-a").length).toBeLessThanOrEqual(4);
  });

  it("suspects nobody of a silence three times as long", () => {
    const driver = afterLateAnswers(THREE, true);
    driver.pass(9_000, isAnswering);
    expect(driver.state("tail-a")).toBe("alive");
  });

  it("still declares a silent member dead", () => {
    const driver = afterLateAnswers(THREE, true);
    driver.pass(90_000, isAnswering);
    expect(driver.state("tail-a")).toBe("dead");
  });

  it("returns to its pace once ten answers in a row were prompt", () => {
    const driver = afterLateAnswers(THREE, true);
    const prompt = { peer: "member-0", report: reportOf("member-0"), updates: [], roundTripMs: 5 };
    for (let answer = 0; answer < 10; answer++) driver.do({ kind: "heard", ...prompt });
    driver.pass(2_000, isAnswering);
    expect(driver.state("tail-a")).toBe("suspect");
  });

  it.each([
    ["only two members were late", THREE.slice(1), true, 8],
    ["nobody was busy", THREE, false, 8],
    ["the mesh is small", THREE, true, 0],
  ])("keeps its pace if %s", (_why, members, busy, others) => {
    const driver = afterLateAnswers(members, busy, others);
    driver.pass(2_000, isAnswering);
    expect(driver.state("tail-a")).toBe("suspect");
  });
});

it("A peer among 20 announces only the first of several stalls", () => {
  const driver = new SwimDriver().with(...Array.from({ length: 19 }, (_, index) => `member-${index}`));
  for (let stall = 0; stall < 3; stall++) {
    driver.pass(2_000);
    driver.nowMs += 2_000;
    driver.do({ kind: "tick" });
  }
  expect(driver.swim.report.incarnation).toBe(1);
});

it.each([1, 2, 3])("Few peers of 20 broadcast the verdict on a hung member (seed %i)", async (seed) => {
  const mesh = await SimulatedMesh.of(20, seed, { latencyMs: 10 });
  await mesh.clock.advance(10_000);
  mesh.hub.pause(mesh.get(3).id);
  await mesh.clock.advance(3_000);
  const deaths = mesh.all.flatMap(({ changes }) => changes.filter(({ member }) => member.state === "dead"));
  expect(deaths).toHaveLength(19);
  expect(deaths.filter(({ reason }) => reason.startsWith("no response")).length).toBeLessThanOrEqual(3);
});

describe("A peer that reads a backlog for 30 s before its timer fires", () => {
  function afterBacklog() {
    const driver = new SwimDriver().with("member-a", "member-b", "member-c");
    driver.pass(1_500, (id) => id !== "member-a");
    driver.effects.length = 0;
    for (let message = 0; message < 1_000; message++) {
      driver.nowMs += 30;
      driver.message();
    }
    return driver;
  }

  it("sends nothing in that time", () => {
    expect(afterBacklog().effects).toEqual([]);
  });

  it("does not count that time as a suspect's silence", () => {
    const driver = afterBacklog();
    driver.do({ kind: "tick" });
    driver.pass(3_000, (id) => id !== "member-a");
    expect(driver.state("member-a")).toBe("suspect");
    driver.pass(4_000, (id) => id !== "member-a");
    expect(driver.state("member-a")).toBe("dead");
  });

  it("then checks only the suspects that have not refuted", () => {
    const driver = afterBacklog();
    driver.message(...["member-b", "member-c"].map((id) => about(id, "suspect", { by: "member-a" })));
    driver.news(about("member-b", "alive", { incarnation: 1 }));
    expect(driver.probes()).toEqual([]);
    // One more stall delays the regular probes.
    driver.nowMs += 600;
    driver.do({ kind: "tick" });
    expect(driver.probes()).toEqual(["member-c"]);
  });

  it("counts as busy", () => {
    const driver = afterBacklog();
    expect(driver.swim.isBusy(driver.nowMs)).toBe(true);
  });
});

describe("A peer", () => {
  const members = ["member-a", "member-b", "member-c", "member-d", "member-e"];
  const refutations = members.map((id) => about(id, "alive", { incarnation: 1 }));

  /** Stays busy for 30 s. */
  function busyDriver() {
    const driver = new SwimDriver().with(...members);
    for (let sample = 0; sample < 6; sample++) driver.do({ kind: "tick", isOverloaded: true });
    return driver;
  }

  function suspectsQuickly(driver: SwimDriver) {
    driver.pass(1_100, (id) => id !== "member-a");
    return driver.state("member-a") === "suspect";
  }

  it("backs off for 20 s if it is busy and five members refute", () => {
    const driver = busyDriver();
    driver.news(...refutations);
    driver.pass(17_000);
    expect(suspectsQuickly(driver)).toBe(false);
    driver.pass(2_000);
    expect(suspectsQuickly(driver)).toBe(true);
  });

  it("does not announce its own stall while it backs off", () => {
    const driver = busyDriver();
    driver.news(...refutations);
    driver.nowMs += 1_500;
    driver.do({ kind: "tick" });
    expect(driver.broadcasts()).toEqual([]);
  });

  it("doubles the suspicion timeout while it backs off", () => {
    const driver = busyDriver();
    driver.news(...refutations);
    driver.pass(9_000, (id) => id !== "member-a");
    expect(driver.state("member-a")).toBe("suspect");
    driver.pass(1_500, (id) => id !== "member-a");
    expect(driver.state("member-a")).toBe("dead");
  });

  it("doubles the timeout for a busy suspect, even if it is idle itself", () => {
    const driver = new SwimDriver().with(...members);
    driver.news(...refutations, about("member-a", "suspect", { incarnation: 1, by: "member-b", busy: true }));
    driver.pass(9_000, (id) => id !== "member-a");
    expect(driver.state("member-a")).toBe("suspect");
  });

  it("reports promptly that a suspect is busy while it backs off", () => {
    const driver = busyDriver();
    driver.do({ kind: "heard", peer: "member-c", report: reportOf("member-c"), updates: [], busy: true });
    driver.news(...refutations);
    driver.nowMs += 10;
    driver.news(about("member-c", "suspect", { incarnation: 1, by: "member-b" }));
    driver.pass(500, (id) => id !== "member-c");
    expect(driver.broadcasts()).toMatchObject([{ id: "member-c", busy: true }]);
  });

  it("repeats a check that its own stall has interrupted", () => {
    const driver = new SwimDriver().with(...members);
    driver.nowMs += 10;
    driver.news(about("member-c", "suspect", { by: "member-b" }));
    driver.effects.length = 0;
    driver.nowMs += 800;
    driver.do({ kind: "tick" });
    expect(driver.probes()).toEqual(["member-c"]);
  });

  it("does not back off while it has CPU to spare", () => {
    const driver = new SwimDriver().with(...members);
    driver.news(...refutations);
    driver.pass(1_000);
    expect(suspectsQuickly(driver)).toBe(true);
  });

  it.each([
    ["one slow member", [1, 2, 3, 4, 5].map((incarnation) => about("member-a", "alive", { incarnation })), 0],
    ["restarts", members.map((id) => about(id, "alive", { bootEpoch: 2 })), 0],
    ["a healed partition", [...members.map((id) => about(id, "dead")), ...refutations], 0],
    ["occasional refutations", refutations, 1_500],
  ])("does not back off for %s", (_, updates, pauseMs) => {
    const driver = busyDriver();
    for (const update of updates) {
      driver.news(update);
      driver.pass(pauseMs);
    }
    driver.pass(1_000);
    expect(suspectsQuickly(driver)).toBe(true);
  });
});
