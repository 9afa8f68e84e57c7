import type { NodeId } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { about, reportOf, SwimDriver, selfReport } from "../testing/swim-fixture.ts";
import type { SwimInput } from "./swim-types.ts";

describe("Swim: applying updates", () => {
  it("marks a member as alive when it sends a message", () => {
    const driver = new SwimDriver().with("member-a");
    expect(driver.state("member-a")).toBe("alive");
  });

  it("learns of members that it is not connected to", () => {
    const driver = new SwimDriver();
    driver.news(about("member-a", "alive"));
    expect(driver.state("member-a")).toBe("alive");
  });

  it.each(["suspect", "dead", "left"] as const)(
    "does not add an unknown member that is reported as %s",
    (state) => {
      const driver = new SwimDriver();
      driver.news(about("member-a", state));
      expect(driver.state("member-a")).toBeUndefined();
    },
  );

  it("orders updates by boot epoch, and then by incarnation", () => {
    const driver = new SwimDriver();
    driver.news(about("member-a", "alive", { bootEpoch: 2, incarnation: 0 }));
    driver.news(about("member-a", "dead", { bootEpoch: 1, incarnation: 9 }));
    expect(driver.state("member-a")).toBe("alive");
    driver.news(about("member-a", "dead", { bootEpoch: 2, incarnation: 0 }));
    expect(driver.state("member-a")).toBe("dead");
    driver.news(about("member-a", "alive", { bootEpoch: 2, incarnation: 0 }));
    expect(driver.state("member-a")).toBe("dead");
    driver.news(about("member-a", "alive", { bootEpoch: 3, incarnation: 0 }));
    expect(driver.state("member-a")).toBe("alive");
  });

  it("lets left override dead within the same version", () => {
    const driver = new SwimDriver();
    driver.news(about("member-a", "alive"), about("member-a", "dead"), about("member-a", "left"));
    driver.news(about("member-a", "dead"));
    expect(driver.state("member-a")).toBe("left");
  });

  it("retransmits members learned from an initial view less often than new updates", () => {
    const others = Array.from({ length: 300 }, (_, index) => `member-${index}`);
    const toldAfter = (learn: (driver: SwimDriver) => void) => {
      const driver = new SwimDriver();
      driver.do({ kind: "roster", ids: new Set(others) });
      learn(driver);
      expect(others.every((id) => driver.state(id) === "alive")).toBe(true);
      driver.news(about("member-7", "dead"));
      const first = driver.swim.updatesFor("member-0").map(({ id }) => id);
      let told = first.length;
      for (let more = first.length; more > 0; told += more) more = driver.swim.updatesFor("member-0").length;
      return { first, told };
    };
    const updates = others.map((id) => about(id, "alive"));
    const peer = "member-0";
    const view = toldAfter((driver) => driver.do({ kind: "view", peer, report: reportOf(peer), updates }));
    expect(view.told).toBeLessThan(4 * others.length);
    expect(view.first).toContain("member-7");
    const news = toldAfter((driver) => driver.news(...updates));
    expect(news.told).toBeGreaterThan(20 * others.length);
  });

  it("reports a restart that went unnoticed", () => {
    const driver = new SwimDriver();
    driver.news(about("member-a", "alive"));
    const [effect] = driver.news(about("member-a", "alive", { bootEpoch: 2 }));
    expect(effect).toMatchObject({
      kind: "changed",
      change: { previous: "alive", member: { state: "alive", bootEpoch: 2 }, reason: "it restarted" },
    });
  });

  it("challenges the accused instead if it heard from it more recently than the accuser", () => {
    const driver = new SwimDriver().with("member-a", "member-b");
    driver.pass(1_000);
    const before = driver.effects.length;
    driver.news(about("member-a", "dead", { by: "member-b", silentForMs: 2_000 }));
    expect(driver.state("member-a")).toBe("alive");
    driver.pass(500);
    const accusations = driver.effects
      .slice(before)
      .flatMap((effect) => (effect.kind === "probe" && effect.target === "member-a" ? effect.updates : []));
    expect(accusations).toContainEqual(expect.objectContaining({ id: "member-a", state: "dead" }));
  });

  it("does not declare a live member dead because of another peer's view", () => {
    const driver = new SwimDriver().with("member-a", "member-b");
    driver.pass(100_000, () => true);
    const updates = [about("member-a", "dead", { incarnation: 3 })];
    driver.do({ kind: "view", peer: "member-b", report: reportOf("member-b"), updates });
    expect(driver.state("member-a")).toBe("alive");
  });
});

describe("Swim: silent members", () => {
  it("probes indirectly, then suspects, and then declares the member dead", () => {
    const driver = new SwimDriver().with("member-a", "member-b", "member-c");
    driver.pass(1_000);
    const deafToA = (id: NodeId) => id !== "member-a";
    driver.pass(1_500, deafToA);
    expect(
      driver.effects.some((effect) => effect.kind === "ask-helpers" && effect.target === "member-a"),
    ).toBe(true);
    expect(driver.state("member-a")).toBe("suspect");
    driver.pass(10_000, deafToA);
    expect(driver.state("member-a")).toBe("dead");
    expect(driver.broadcasts().map(({ id, state }) => `${id} ${state}`)).toEqual([
      "member-a suspect",
      "member-a dead",
    ]);
  });

  it("keeps a member alive if an indirect probe succeeds", () => {
    const driver = new SwimDriver().with("member-a", "member-b");
    const silent = (id: NodeId) => id !== "member-b";
    for (let round = 0; round < 300; round++) {
      driver.pass(50, silent);
      const asked = driver.effects.findLast((effect) => effect.kind === "ask-helpers");
      if (asked?.kind !== "ask-helpers") continue;
      driver.do({ kind: "helped", probe: asked.probe, helper: "member-a", report: reportOf("member-b") });
    }
    expect(driver.effects.map(({ kind }) => kind)).toContain("ask-helpers");
    expect(driver.state("member-b")).toBe("alive");
    expect(driver.broadcasts()).toEqual([]);
  });

  it("declares a member dead sooner when others confirm the suspicion", () => {
    const timeToDie = (confirming: readonly NodeId[]) => {
      const driver = new SwimDriver().with("member-a", "member-b", "member-c");
      const silent = (id: NodeId) => id !== "member-b";
      while (driver.state("member-b") === "alive") driver.pass(10, silent);
      for (const by of confirming) driver.news(about("member-b", "suspect", { by, silentForMs: 500 }));
      const startMs = driver.nowMs;
      while (driver.state("member-b") !== "dead") driver.pass(10, silent);
      return driver.nowMs - startMs;
    };
    const alone = timeToDie([]);
    const one = timeToDie(["member-a"]);
    const two = timeToDie(["member-a", "member-c"]);
    expect(two).toBeLessThan(one);
    expect(one).toBeLessThan(alone);
    expect(two).toBeLessThan(2_100);
    // A repeated accusation from the same member is not a second confirmation.
    expect(timeToDie(["member-a", "member-a"])).toBe(one);
  });

  it("waits for the configured stall before it declares a silent member dead", () => {
    const driver = new SwimDriver(1, 20_000).with("member-a");
    driver.pass(20_000, () => false);
    expect(driver.state("member-a")).toBe("suspect");
    driver.pass(2_000, () => false);
    expect(driver.state("member-a")).toBe("dead");
  });

  it("probes once more before the verdict", () => {
    const driver = new SwimDriver().with("member-a");
    driver.pass(10_000, () => false);
    const verdict = driver.effects.findIndex(
      (effect) => effect.kind === "changed" && effect.change.member.state === "dead",
    );
    const lastProbe = driver.effects.slice(0, verdict).findLast((effect) => effect.kind === "probe");
    expect(lastProbe).toMatchObject({ target: "member-a", updates: [{ id: "member-a", state: "suspect" }] });
  });

  it.each([
    { witnesses: ["member-1"], confirms: true },
    { witnesses: ["member-1", "member-2", "member-3"], confirms: false },
  ])("confirms a suspicion later only if few others have: $witnesses", ({ witnesses, confirms }) => {
    // With this many neighbours, it is unlikely to probe the suspect by chance.
    const driver = new SwimDriver().with(...Array.from({ length: 300 }, (_, index) => `member-${index}`));
    driver.pass(3_000);
    for (const by of witnesses) driver.news(about("member-77", "suspect", { by, silentForMs: 450 }));
    driver.pass(700, (id) => id !== "member-77");
    expect(driver.broadcasts()).toEqual([]);
    driver.pass(400, (id) => id !== "member-77");
    expect(driver.broadcasts().map(({ id }) => id)).toEqual(confirms ? ["member-77"] : []);
  });

  it("probes a member that others suspect, and confirms if it gets no response", () => {
    const driver = new SwimDriver().with("member-a", "member-b");
    const silent = (id: NodeId) => id !== "member-b";
    driver.nowMs += 100;
    driver.news(about("member-b", "suspect", { by: "member-a", silentForMs: 500 }));
    expect(driver.probes().at(-1)).toBe("member-b");
    driver.pass(400, silent);
    expect(driver.broadcasts()).toMatchObject([{ id: "member-b", state: "suspect", by: "self-0000" }]);
  });

  it("drops a suspicion that the suspect refutes", () => {
    const driver = new SwimDriver().with("member-a", "member-b");
    driver.news(about("member-b", "suspect", { by: "member-a" }));
    expect(driver.state("member-b")).toBe("suspect");
    driver.news(about("member-b", "alive", { incarnation: 1 }));
    expect(driver.state("member-b")).toBe("alive");
    driver.pass(20_000);
    expect(driver.broadcasts()).toEqual([]);
  });

  it("restarts the timeout on a sign of life that is not yet a refutation", () => {
    const driver = new SwimDriver().with("member-a");
    driver.pass(2_000, () => false);
    expect(driver.state("member-a")).toBe("suspect");
    driver.do({ kind: "heard", peer: "member-a", report: reportOf("member-a"), updates: [] });
    driver.pass(1_900, () => false);
    expect(driver.state("member-a")).toBe("suspect");
  });

  it("does not count its own stall as other members' silence", () => {
    const driver = new SwimDriver().with("member-a", "member-b");
    driver.pass(1_500, () => false);
    expect(driver.state("member-a")).toBe("suspect");
    driver.nowMs += 60_000;
    driver.do({ kind: "tick" });
    expect(driver.state("member-a")).toBe("suspect");
    expect(driver.swim.localHealth).toBeGreaterThan(0);
    driver.pass(400, () => false);
    expect(driver.state("member-a")).toBe("suspect");
  });

  it("raises its incarnation after a stall, before it reads any accusation", () => {
    const driver = new SwimDriver().with("member-a");
    driver.nowMs += 2_000;
    driver.do({ kind: "tick" });
    expect(driver.broadcasts()).toEqual([{ id: "self-0000", ...selfReport("alive", 1) }]);
    driver.news(about("self-0000", "suspect"));
    expect(driver.broadcasts()).toHaveLength(1);
  });

  it("worsens its local health while all probes fail, and recovers when they succeed", () => {
    const driver = new SwimDriver().with("member-a", "member-b", "member-c", "member-d");
    driver.pass(2_000, () => false);
    expect(driver.swim.localHealth).toBeGreaterThan(2);
    driver.pass(60_000);
    expect(driver.swim.localHealth).toBe(0);
  });
});

describe("Swim: lost connections", () => {
  const lost = () => {
    const driver = new SwimDriver().with("member-a", "member-b");
    driver.pass(1_000);
    const effects = driver.do({ kind: "disconnected", peer: "member-a", isMissed: true });
    expect(effects).toContainEqual({ kind: "dial", peer: "member-a" });
    return driver;
  };

  it("does not redial a connection that neither side needs", () => {
    const driver = new SwimDriver().with("member-a", "member-b");
    driver.pass(1_000);
    expect(driver.do({ kind: "disconnected", peer: "member-a", isMissed: false })).toEqual([]);
    expect(driver.state("member-a")).toBe("alive");
  });

  it("immediately declares a member dead that refuses connections", () => {
    const driver = lost();
    driver.do({ kind: "dialled", peer: "member-a", outcome: "refused", reason: "ECONNREFUSED" });
    expect(driver.state("member-a")).toBe("dead");
    expect(driver.broadcasts()).toMatchObject([{ id: "member-a", state: "dead", by: "self-0000" }]);
  });

  it("does not trust a refusal after a restart until it has reached the new process", () => {
    const driver = lost();
    driver.news(about("member-a", "alive", { bootEpoch: 2 }));
    driver.do({ kind: "dialled", peer: "member-a", outcome: "refused" });
    expect(driver.state("member-a")).toBe("alive");
    driver.do({ kind: "connected", peer: "member-a" });
    driver.do({ kind: "disconnected", peer: "member-a", isMissed: true });
    driver.do({ kind: "dialled", peer: "member-a", outcome: "refused" });
    expect(driver.state("member-a")).toBe("dead");
  });

  it("suspects a member that cannot be reached", () => {
    const driver = lost();
    driver.pass(900, () => false);
    driver.do({ kind: "dialled", peer: "member-a", outcome: "unreachable" });
    expect(driver.state("member-a")).toBe("suspect");
  });

  it("keeps a member alive if the redial succeeds", () => {
    const driver = lost();
    driver.do({ kind: "dialled", peer: "member-a", outcome: "connected" });
    expect(driver.state("member-a")).toBe("alive");
    expect(driver.broadcasts()).toEqual([]);
  });

  it("does not redial a member that has left", () => {
    const driver = new SwimDriver().with("member-a");
    driver.news(about("member-a", "left"));
    expect(driver.do({ kind: "disconnected", peer: "member-a", isMissed: true })).toEqual([]);
  });
});

describe("Swim: this peer's own state", () => {
  it.each(["suspect", "dead", "left"] as const)("refutes being %s with a higher incarnation", (state) => {
    const driver = new SwimDriver();
    driver.news(about("self-0000", state, { incarnation: 4 }));
    expect(driver.broadcasts()).toEqual([{ id: "self-0000", ...selfReport("alive", 5) }]);
    expect(driver.swim.report).toEqual(selfReport("alive", 5));
  });

  it("ignores accusations that it has refuted, or that concern an earlier boot epoch", () => {
    const driver = new SwimDriver();
    driver.news(about("self-0000", "dead", { incarnation: 4 }));
    driver.news(about("self-0000", "dead", { incarnation: 4 }));
    driver.news(about("self-0000", "dead", { bootEpoch: 0, incarnation: 99 }));
    expect(driver.broadcasts()).toHaveLength(1);
  });

  it("reports and adopts a later boot epoch that the mesh knows for it", () => {
    const driver = new SwimDriver();
    driver.news(about("self-0000", "alive", { bootEpoch: 7 }));
    expect(driver.effects.some(({ kind }) => kind === "outdated")).toBe(true);
    expect(driver.swim.report).toEqual(reportOf("self-0000", "alive", { bootEpoch: 7, incarnation: 1 }));
  });

  it("tells a member whose boot epoch went back about its later one", () => {
    const driver = new SwimDriver().with("member-a");
    const last = about("member-a", "alive", { bootEpoch: 7 });
    driver.news(last);
    // Wait until the update is no longer being spread.
    driver.pass(60_000);
    driver.effects.length = 0;
    driver.do({ kind: "heard", peer: "member-a", report: reportOf("member-a"), updates: [] });
    driver.pass(1_000);
    const told = driver.effects.flatMap((effect) =>
      effect.kind === "probe" && effect.target === "member-a" ? effect.updates : [],
    );
    expect(told).toContainEqual(last);
  });

  it("announces once that it is leaving, and refutes nothing afterwards", () => {
    const driver = new SwimDriver().with("member-a");
    driver.do({ kind: "leave" });
    driver.news(about("self-0000", "dead"));
    expect(driver.broadcasts()).toEqual([{ id: "self-0000", ...selfReport("left", 0) }]);
    expect(driver.swim.nextWakeAtMs).toBe(Infinity);
  });

  it("sends a member the accusation against it, so that it can refute it", () => {
    const driver = new SwimDriver().with("member-a");
    driver.news(about("member-a", "dead", { silentForMs: 0 }));
    expect(driver.swim.updatesFor("member-a")[0]).toMatchObject({ id: "member-a", state: "dead" });
  });
});

describe("Swim: the member list", () => {
  const roster = (...ids: NodeId[]): SwimInput => ({ kind: "roster", ids: new Set(ids) });

  it("marks roster members as unknown until it hears of them", () => {
    const driver = new SwimDriver();
    driver.do(roster("self-0000", "member-a"));
    expect([...driver.swim.members.values()].map(({ id, state }) => [id, state])).toEqual([
      ["member-a", "unknown"],
    ]);
    expect(driver.probes()).toEqual([]);
    driver.news(about("member-a", "dead"));
    expect(driver.state("member-a")).toBe("dead");
  });

  it("does not let old updates or views bring back a removed member", () => {
    const driver = new SwimDriver();
    driver.do(roster("member-a", "member-b"));
    driver.news(about("member-a", "alive"), about("member-a", "dead"));
    driver.do(roster("member-b"));
    driver.news(about("member-a", "alive"), about("member-a", "dead"));
    driver.do({
      kind: "view",
      peer: "member-b",
      report: reportOf("member-b"),
      updates: [about("member-a", "alive")],
    });
    expect(driver.state("member-a")).toBeUndefined();
  });

  it("re-adds a forgotten member that sends a message or has a later boot epoch", () => {
    const driver = new SwimDriver();
    driver.news(about("member-a", "alive"), about("member-b", "alive"));
    driver.do({ kind: "forget", id: "member-a" });
    driver.do({ kind: "forget", id: "member-b" });
    driver.do({ kind: "heard", peer: "member-a", report: reportOf("member-a"), updates: [] });
    driver.news(about("member-b", "alive", { bootEpoch: 2 }));
    expect([driver.state("member-a"), driver.state("member-b")]).toEqual(["alive", "alive"]);
  });

  it("keeps a live member that is not in the roster", () => {
    const driver = new SwimDriver().with("member-a");
    driver.do(roster("member-b"));
    expect(driver.state("member-a")).toBe("alive");
  });

  it("does not keep a peer that disconnects without sending a message", () => {
    const driver = new SwimDriver();
    driver.do({ kind: "connected", peer: "stranger" });
    driver.do({ kind: "disconnected", peer: "stranger", isMissed: true });
    expect(driver.swim.members.size).toBe(0);
  });
});

describe("Swim: large meshes", () => {
  const meshOf = (members: number, neighbours: number) => {
    const driver = new SwimDriver();
    const ids = Array.from({ length: members }, (_, index) => `member-${index}`);
    driver.news(...ids.map((id) => about(id, "alive")));
    driver.with(...ids.slice(0, neighbours));
    while (driver.swim.updatesFor("member-0").length > 0) continue;
    driver.effects.length = 0;
    const connected = new Set(ids.slice(0, neighbours));
    const probesIn = (durationMs: number, answers?: (id: NodeId) => boolean) => {
      const before = driver.probes().length;
      driver.pass(durationMs, answers);
      const probes = driver.probes().slice(before);
      return { all: probes.length, strangers: probes.filter((id) => !connected.has(id)).length };
    };
    return { driver, ids, probesIn };
  };

  const sparseMeshOf100 = () => {
    const mesh = meshOf(100, 10);
    for (const id of mesh.ids.slice(10)) mesh.driver.unneeded.add(id);
    return mesh;
  };

  it("dials nobody because one member of 100 has died", () => {
    const { driver, probesIn } = sparseMeshOf100();
    driver.news(about("member-50", "dead", { by: "member-90" }));
    expect(probesIn(60_000).strangers).toBe(0);
  });

  it("looks for more failures when a fifth of 100 members have died", () => {
    const { driver, ids, probesIn } = sparseMeshOf100();
    driver.news(...ids.slice(50, 72).map((id) => about(id, "dead", { by: "member-90" })));
    expect(probesIn(8_000).strangers).toBeGreaterThanOrEqual(8);
  });

  it("dials nobody when a fifth of 100 members were suspected, but have refuted that", () => {
    const { driver, ids, probesIn } = sparseMeshOf100();
    const slow = ids.slice(50, 72);
    driver.news(...slow.map((id) => about(id, "suspect", { by: "member-90" })));
    driver.news(...slow.map((id) => about(id, "alive", { incarnation: 1 })));
    expect(probesIn(8_000).strangers).toBe(0);
  });

  it("dials one member that is no neighbour every five minutes", () => {
    expect(sparseMeshOf100().probesIn(16 * 60_000).strangers).toBe(3);
  });

  it("sends as few probes with 1,000 members as with three, mostly over open connections", () => {
    const few = meshOf(3, 3).probesIn(60_000);
    const many = meshOf(1_000, 30).probesIn(60_000);
    expect(many.all / few.all).toBeCloseTo(1, 1);
    expect(many.all).toBeLessThan(140);
    expect(many.strangers).toBeLessThanOrEqual(3);
  });

  it.each([
    ["stops responding", () => {}, (id: NodeId) => id !== "member-0"],
    [
      "is reported dead",
      (driver: SwimDriver) => driver.news(about("member-5", "dead", { by: "member-900" })),
      () => true,
    ],
  ])("temporarily probes more unconnected members when a member %s", (_what, happens, answers) => {
    const { driver, probesIn } = meshOf(1_000, 30);
    probesIn(20_000);
    happens(driver);
    // Wait until the silence has been detected.
    probesIn(5_000, answers);
    const after = probesIn(8_000, answers);
    expect(after.strangers).toBeGreaterThanOrEqual(8);
    probesIn(60_000);
    const later = probesIn(60_000);
    expect(later.strangers).toBeGreaterThan(0);
    expect(later.strangers).toBeLessThanOrEqual(3);
  });
});
