import { describe, expect, it } from "vitest";
import { SimulatedMesh, stateOf } from "../testing/simulated-mesh.ts";
import { about, Driver } from "../testing/swim-fixture.ts";

function calmDriver(): Driver {
  const driver = new Driver().with("member-a", "member-b", "tail-a", "tail-b");
  driver.pass(10_000);
  driver.effects.length = 0;
  return driver;
}

describe("The probe schedule", () => {
  it("probes the successor twice a second when all is calm, and the others now and then", () => {
    const driver = calmDriver();
    driver.pass(60_000);
    expect(driver.probes().filter((id) => id === "tail-a").length).toBe(120);
    expect(driver.probes().length).toBeLessThanOrEqual(132);
    expect(new Set(driver.probes()).size).toBe(4);
  });

  it("probes quickly while there is news to spread, and then calms down", () => {
    const driver = calmDriver();
    driver.news(about("member-a", "alive", { incarnation: 1 }));
    driver.pass(500);
    expect(driver.probes().length).toBeGreaterThanOrEqual(5);
    driver.pass(2_000);
    driver.effects.length = 0;
    driver.pass(2_000);
    expect(driver.probes().length).toBeLessThanOrEqual(5);
  });

  it.each([1, 2, 3])("finds three neighbours on the ring that fail together (seed %i)", async (seed) => {
    const mesh = await SimulatedMesh.of(10, seed);
    await mesh.clock.advance(10_000);
    const lost = mesh.all.slice(2, 5).map(({ id }) => id);
    for (const id of lost) mesh.hub.powerOff(id);
    const isKnown = () =>
      mesh.others(...lost).every((one) => lost.every((id) => stateOf(one, id) === "dead"));
    expect(await mesh.until(isKnown)).toBeLessThan(3_100);
  });
});

describe("An unconnected member whose address has not arrived", () => {
  const isReachable = (id: string) => id !== "newcomer";

  function afterHalfAMinute(): Driver {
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

  it("is still declared dead in the end if nobody reaches it", () => {
    const driver = afterHalfAMinute();
    driver.pass(60_000, isReachable);
    expect(driver.state("newcomer")).toBe("dead");
  });
});
