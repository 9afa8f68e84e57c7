import { describe, expect, it } from "vitest";
import { isDead, KEEP_ALIVE_INTERVAL_MS, preferredLink, silentIntervals } from "./peer-link.ts";

describe("silentIntervals", () => {
  it("marks a connection as dead after three silent intervals", () => {
    let silent = 0;
    const heardMs = 100;
    for (const previousTickMs of [5_100, 10_100]) {
      silent = silentIntervals(silent, heardMs, previousTickMs);
      expect(isDead(silent)).toBe(false);
    }
    expect(isDead(silentIntervals(silent, heardMs, 15_100))).toBe(true);
  });

  it("resets after any sign of life", () => {
    expect(silentIntervals(2, 5_200, 5_100)).toBe(0);
  });

  it("counts a long pause of this process as one interval", () => {
    const stoppedForMs = 100 * KEEP_ALIVE_INTERVAL_MS;
    expect(silentIntervals(0, 100, stoppedForMs)).toBe(1);
  });
});

describe("preferredLink", () => {
  const link = (dialler: string, openedAtMs: number) => ({ dialler, openedAtMs });

  it("picks the newest link that the lower id dialled", () => {
    const links = [link("b", 9), link("a", 1), link("a", 5)];
    expect(preferredLink(links)).toEqual(link("a", 5));
    expect(preferredLink(links.toReversed())).toEqual(link("a", 5));
  });

  it("returns undefined for an empty list", () => {
    expect(preferredLink([])).toBeUndefined();
  });
});
