import { describe, expect, it } from "vitest";
import { DisseminationQueue } from "./dissemination.ts";
import type { MemberUpdate } from "./member.ts";

const alive = (id: string, incarnation = 0): MemberUpdate => ({
  id,
  state: "alive",
  bootEpoch: 1,
  incarnation,
  signature: "",
});

describe("DisseminationQueue", () => {
  it("retransmits an update a number of times that is logarithmic in the mesh size", () => {
    const times = (members: number) => {
      const news = new DisseminationQueue();
      news.add(alive("member-a"));
      let count = 0;
      while (news.take(8, members).length > 0) count++;
      return count;
    };
    expect(times(1_000)).toBeGreaterThan(times(10));
    expect(times(1_000)).toBeLessThan(3 * times(10));
  });

  it("sends the least transmitted updates first, up to the limit", () => {
    const news = new DisseminationQueue();
    for (const id of ["a", "b", "c"]) news.add(alive(id));
    expect(news.take(2, 10).map(({ id }) => id)).toEqual(["a", "b"]);
    expect(news.take(2, 10).map(({ id }) => id)).toEqual(["c", "a"]);
  });

  it("sends widely known updates only twice, and after new ones", () => {
    const news = new DisseminationQueue();
    news.addCommon(alive("a"), 1_000);
    news.add(alive("b"));
    expect(news.take(1, 1_000)).toEqual([alive("b")]);
    let times = 0;
    for (let taken = news.take(8, 1_000); taken.length > 0; taken = news.take(8, 1_000)) {
      if (taken.some(({ id }) => id === "a")) times++;
    }
    expect(times).toBe(2);
  });

  it("keeps only the latest update for each member", () => {
    const news = new DisseminationQueue();
    news.add(alive("a"));
    news.take(1, 10);
    news.add(alive("a", 1));
    expect(news.take(8, 10)).toEqual([alive("a", 1)]);
  });
});
