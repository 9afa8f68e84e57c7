import type { NodeId } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { type SimulatedMember, SimulatedMesh, stateOf } from "../testing/simulated-mesh.ts";
import { about, reportOf, SwimDriver } from "../testing/swim-fixture.ts";
import { LoadTracker } from "./load-tracker.ts";

const deathsIn = (mesh: SimulatedMesh) =>
  mesh.all.flatMap(({ changes }) => changes.filter(({ member }) => member.state === "dead"));

async function stall(mesh: SimulatedMesh, { id }: SimulatedMember, durationMs: number): Promise<void> {
  mesh.hub.pause(id);
  await mesh.clock.advance(durationMs);
  mesh.hub.resume(id);
  await mesh.clock.advance(1_500);
}

function timeToDie(mesh: SimulatedMesh, { id }: SimulatedMember): Promise<number> {
  mesh.hub.pause(id);
  return mesh.until(() => mesh.others(id).every((one) => stateOf(one, id) === "dead"));
}

describe.each([1, 2])("A busy member (seed %i)", (seed) => {
  const calmMesh = async (members: number) => {
    const mesh = await SimulatedMesh.of(members, seed);
    await mesh.clock.advance(10_000);
    return mesh;
  };

  it.each([2, 12])(
    "survives long stalls while its machine is overloaded, in a mesh of %i",
    async (members) => {
      const mesh = await calmMesh(members);
      mesh.overloaded.add(mesh.get(1).id);
      await mesh.clock.advance(1_500);
      await stall(mesh, mesh.get(1), 4_500);
      expect(deathsIn(mesh)).toEqual([]);
    },
  );

  it("survives long stalls after a short one, and is still declared dead if it hangs", async () => {
    const mesh = await calmMesh(8);
    await stall(mesh, mesh.get(3), 1_000);
    for (let round = 0; round < 3; round++) await stall(mesh, mesh.get(3), 4_500);
    expect(deathsIn(mesh)).toEqual([]);
    expect(await timeToDie(mesh, mesh.get(3))).toBeLessThan(5_500);
    expect(deathsIn(mesh)[0]?.reason).toMatch(/busy machine: the silent node\)|reported by/);
  });

  it("is not assumed to be busy after one late timer", async () => {
    const mesh = await calmMesh(8);
    await stall(mesh, mesh.get(3), 490);
    expect(await timeToDie(mesh, mesh.get(3))).toBeLessThan(2_900);
  });

  it("gets the usual timeout again once it is calm, and does not affect others' timeouts", async () => {
    const mesh = await calmMesh(8);
    await stall(mesh, mesh.get(3), 1_900);
    expect(await timeToDie(mesh, mesh.get(4))).toBeLessThan(2_700);
    mesh.hub.resume(mesh.get(4).id);
    await mesh.clock.advance(40_000);
    expect(await timeToDie(mesh, mesh.get(3))).toBeLessThan(2_700);
  });
});

describe("LoadTracker", () => {
  it.each([
    [1_000, true],
    [10_000, false],
  ])("adds up lags of 200 ms that come every %i ms: busy is %s", (everyMs, isBusy) => {
    const load = new LoadTracker();
    for (let lag = 1; lag <= 4; lag++) load.lagged(200, lag * everyMs);
    expect(load.isSelfBusy(4 * everyMs)).toBe(isBusy);
  });

  it("keeps a busy peer busy on a lag that would not have made it so", () => {
    const load = new LoadTracker();
    load.lagged(500, 0);
    load.lagged(200, 9_000);
    expect(load.isSelfBusy(13_000)).toBe(true);
  });
});

describe("An observer", () => {
  const silent = (id: NodeId) => id !== "member-a";

  it("waits longer while its own machine is overloaded", () => {
    const driver = new SwimDriver().with("member-a");
    driver.do({ kind: "tick", isOverloaded: true });
    driver.pass(1_000);
    driver.do({ kind: "tick", isOverloaded: true });
    driver.pass(4_500, silent);
    expect(driver.state("member-a")).toBe("suspect");
    driver.pass(1_000, silent);
    expect(driver.state("member-a")).toBe("dead");
  });

  it.each([
    ["ended", false, "dead"],
    ["lasted", true, "suspect"],
  ])("delays a verdict until the next sample shows that a new overload has %s", (_, isOverloaded, state) => {
    const driver = new SwimDriver().with("member-a");
    driver.pass(2_000, silent);
    driver.do({ kind: "tick", isOverloaded: true });
    driver.pass(1_000, silent);
    expect(driver.state("member-a")).toBe("suspect");
    driver.do({ kind: "tick", isOverloaded });
    driver.pass(200, silent);
    expect(driver.state("member-a")).toBe(state);
  });

  it("reaches a verdict during an overload that never ends", () => {
    const driver = new SwimDriver().with("member-a");
    for (let second = 0; second < 6; second++) {
      driver.do({ kind: "tick", isOverloaded: true });
      driver.pass(1_000, silent);
    }
    const verdict = driver.effects.findLast((effect) => effect.kind === "changed");
    expect(verdict?.change.reason).toContain("busy machine: the observer)");
  });

  it("tells the others that a suspect is busy, even if enough of them have confirmed the suspicion", () => {
    const driver = new SwimDriver().with("member-a", "member-b", "member-c", "member-d");
    driver.do({ kind: "heard", peer: "member-a", report: reportOf("member-a"), updates: [], busy: true });
    driver.nowMs += 10;
    for (const by of ["member-b", "member-c", "member-d"]) driver.news(about("member-a", "suspect", { by }));
    driver.pass(1_000, silent);
    expect(driver.broadcasts()).toMatchObject([{ id: "member-a", state: "suspect", busy: true }]);
  });

  it("does not repeat that a suspect is busy once another has reported it", () => {
    const driver = new SwimDriver().with("member-a", "member-b", "member-c", "member-d");
    driver.do({ kind: "heard", peer: "member-a", report: reportOf("member-a"), updates: [], busy: true });
    driver.nowMs += 10;
    for (const by of ["member-b", "member-c", "member-d"]) {
      driver.news(about("member-a", "suspect", { by, busy: by === "member-d" }));
    }
    driver.pass(1_000, silent);
    expect(driver.broadcasts()).toEqual([]);
  });

  it("lets a connected member refute a verdict that arrives together with the suspicion", () => {
    const driver = new SwimDriver().with("member-a", "member-b");
    driver.pass(1_000);
    const verdict = about("member-b", "dead", { by: "member-a", silentForMs: 1 });
    driver.news(verdict);
    expect(driver.state("member-b")).toBe("alive");
    driver.news(about("member-b", "suspect", { by: "member-a" }), verdict);
    expect(driver.state("member-b")).toBe("suspect");
    driver.pass(600, () => false);
    driver.news(verdict);
    expect(driver.state("member-b")).toBe("dead");
  });
});
