import { describe, expect, it } from "vitest";
import { garageThatIs, pulsesIn, setContact, text } from "./covers.ts";
import type { Home } from "./home.ts";

describe("a door whose node crashes", () => {
  async function closingDoor(): Promise<Home> {
    const home = await garageThatIs("open");
    await home.set("garage", "close");
    await home.run(1_000);
    return home;
  }

  const warningOf = (home: Home) => home.directory().stateOf("garage").warning;

  it("gets no second pulse while it is still moving", async () => {
    const home = await closingDoor();
    await home.crash(2_000);
    await home.set("garage", "close");
    expect(await pulsesIn(home, 1_000)).toBe(0);
  });

  it("is reported as stuck at its original deadline", async () => {
    const home = await closingDoor();
    await home.crash(10_000);
    expect(warningOf(home)).toBeUndefined();
    await home.run(4_000);
    expect(warningOf(home)).toMatch("did not close");
  });

  it("waits at most its travel time if the clock has gone back", async () => {
    const home = await closingDoor();
    home.machine().clockErrorMs = -3_600_000;
    await home.crash();
    await home.run(15_000);
    expect(warningOf(home)).toMatch("did not close");
  });

  it("is still reported as stuck", async () => {
    const home = await closingDoor();
    await home.run(20_000);
    await home.crash();
    expect(warningOf(home)).toMatch("did not close");
  });

  it("is not stuck if it opened, and was closed again meanwhile", async () => {
    const home = await garageThatIs("closed");
    await home.set("garage", "open");
    await setContact(home, "open");
    home.kill();
    await home.setContact(13, "closed");
    await home.run(60_000);
    await home.begin();
    expect([text(home, "garage"), warningOf(home)]).toEqual(["closed", undefined]);
  });
});
