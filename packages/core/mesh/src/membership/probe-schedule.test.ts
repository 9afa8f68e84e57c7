import { describe, expect, it } from "vitest";
import { SimulatedMesh, stateOf } from "../testing/simulated-mesh.ts";
import { about, reportOf, SwimDriver } from "../testing/swim-fixture.ts";

function calmDriver(): SwimDriver {
  const driver = new SwimDriver().with("member-a", "member-b", "tail-a", "tail-b");
  driver.pass(10_000);
  driver.effects.length = 0;
  return driver;
}

describe("The probe schedule", () => {
  it("probes the successor twice a second when idle, and other members occasionally", () => {
    const driver = calmDriver();
    driver.pass(60_000);
    expect(driver.probes().filter((id) => id === "tail-a").length).toBe(120);
    expect(driver.probes().length).toBeLessThanOrEqual(132);
    expect(new Set(driver.probes()).size).toBe(4);
  });

  it("adds one neighbour to each turn while there are updates to spread", () => {
    const driver = calmDriver();
    driver.news(about("member-a", "alive", { incarnation: 1 }));
    driver.pass(1_500);
    expect(driver.probes().length).toBeGreaterThan(3);
    expect(driver.probes().length).toBeLessThanOrEqual(6);
    driver.pass(5_000);
    driver.effects.length = 0;
    driver.pass(2_000);
    expect(driver.probes().length).toBeLessThanOrEqual(5);
  });

  it.each([1, 2, 3])("detects three ring neighbours that fail together (seed %i)", async (seed) => {
    const mesh = await SimulatedMesh.of(10, seed);
    await mesh.clock.advance(10_000);
    const lost = mesh.all.slice(2, 5).map(({ id }) => id);
    for (const id of lost) mesh.hub.powerOff(id);
    const isKnown = () =>
      mesh.others(...lost).every((one) => lost.every((id) => stateOf(one, id) === "dead"));
    expect(await mesh.until(isKnown)).toBeLessThan(3_100);
  });
});

describe("A member that is not connected to its predecessor", () => {
  const askedToWatch = ({ effects }: SwimDriver) =>
    new Set(effects.flatMap((effect) => (effect.kind === "probe" && effect.watch ? [effect.target] : [])));

  it.each([300, 3_000, 15_000])(
    "is declared dead in the usual time if it loses power %i ms after joining",
    async (uptimeMs) => {
      const mesh = await SimulatedMesh.of(20, 1);
      await mesh.clock.advance(10_000);
      const [newcomer, witnesses] = ["member-010-new", mesh.all];
      mesh.unannounced.add(newcomer);
      const { network } = await mesh.start(newcomer);
      for (const { id } of witnesses.slice(0, 3))
        void network.dial({ addresses: [mesh.hub.addressOf(id)] }, 1_000);
      await mesh.until(() => witnesses.slice(0, 3).every((one) => stateOf(one, newcomer) === "alive"));
      await mesh.clock.advance(uptimeMs);
      mesh.hub.powerOff(newcomer);
      const isKnown = () => witnesses.every((one) => stateOf(one, newcomer) === "dead");
      expect(await mesh.until(isKnown)).toBeLessThan(2_800);
    },
  );

  it("asks only its successor to watch it, until the predecessor connects", () => {
    const driver = calmDriver();
    driver.news(about("member-c", "alive"));
    driver.pass(5_000);
    expect(askedToWatch(driver)).toEqual(new Set(["tail-a"]));
    driver.with("member-c").effects.length = 0;
    driver.pass(5_000);
    expect(askedToWatch(driver)).toEqual(new Set());
  });

  it("takes the highest id as its predecessor if its own is the lowest", () => {
    const driver = new SwimDriver().with("tail-a", "tail-b");
    driver.news(about("tail-c", "alive"));
    driver.pass(1_000);
    expect(askedToWatch(driver)).toEqual(new Set(["tail-a"]));
  });

  const ids = Array.from({ length: 100 }, (_, index) => `member-${index}`);

  function crowdedDriver(): SwimDriver {
    const driver = calmDriver().with(...ids);
    driver.pass(30_000);
    driver.effects.length = 0;
    return driver;
  }

  function askToWatch(driver: SwimDriver, peers: readonly string[]): void {
    for (const peer of peers)
      driver.do({ kind: "heard", peer, report: reportOf(peer), updates: [], watch: true });
  }

  it("is watched from the moment it connects until it disconnects", () => {
    const driver = crowdedDriver().with("newcomer");
    driver.effects.length = 0;
    driver.pass(1_000);
    driver.do({ kind: "disconnected", peer: "newcomer", isMissed: false });
    driver.pass(1_000);
    expect(driver.probes().filter((id) => id === "newcomer")).toHaveLength(2);
  });

  it("is suspected in time while many others also ask to be watched", () => {
    const driver = crowdedDriver();
    const isAlive = (id: string) => id !== "member-50";
    askToWatch(driver, ids);
    for (let turn = 0; turn < 3; turn++) {
      driver.pass(500, isAlive);
      askToWatch(driver, ids.filter(isAlive));
    }
    expect(driver.state("member-50")).toBe("suspect");
  });

  it("causes a bounded number of probes, however many members ask", () => {
    const [asked, unasked] = [crowdedDriver(), crowdedDriver()];
    askToWatch(asked, ids);
    for (const driver of [asked, unasked]) driver.pass(30_000);
    // Four members in each of four turns.
    expect(asked.probes().length - unasked.probes().length).toBe(16);
  });
});

describe("An unconnected member whose address has not arrived", () => {
  const isReachable = (id: string) => id !== "newcomer";

  function afterHalfAMinute(): SwimDriver {
    const driver = calmDriver();
    driver.withoutAddress.add("newcomer");
    driver.news(about("newcomer", "alive"));
    driver.pass(30_000, isReachable);
    return driver;
  }

  it("is neither probed nor accused until it arrives", () => {
    const driver = afterHalfAMinute();
    expect(driver.probes()).not.toContain("newcomer");
    expect(driver.broadcasts()).toEqual([]);
    driver.withoutAddress.clear();
    driver.pass(25_000);
    expect(driver.probes()).toContain("newcomer");
  });

  it("is eventually declared dead if no peer reaches it", () => {
    const driver = afterHalfAMinute();
    driver.pass(60_000, isReachable);
    expect(driver.state("newcomer")).toBe("dead");
  });
});
