import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { changeOf } from "../testing/pin-samples.ts";
import { noLevels, withChanges, withInterruption, withLink } from "./live-levels.ts";

const live = withLink(noLevels, { state: "live", node: "12D3KooWtest0001" });

describe("live levels", () => {
  it("keep the last change of each pin, and the newest ones first", () => {
    const changes = [changeOf({ level: "high" }), changeOf({ gpio: 4 }), changeOf({ level: "low" })];
    const { last, recent } = withChanges(live, changes, 0);
    expect(last.get(18)?.level).toBe("low");
    expect(recent.map(({ gpio, level }) => [gpio, level])).toEqual([
      [18, "low"],
      [4, "high"],
      [18, "high"],
    ]);
  });

  it("stay bounded however many arrive, and count the dropped ones", () => {
    let levels = live;
    for (let round = 0; round < 20; round++) {
      levels = withChanges(
        levels,
        Array.from({ length: 50 }, () => changeOf({})),
        3,
      );
    }
    expect(levels.recent.length).toBeLessThanOrEqual(50);
    expect(levels.coalesced).toBe(60);
  });

  it("drop the levels from before a disconnection, which may be stale", () => {
    const known = withChanges(live, [changeOf({})], 0);
    const away = withLink(known, { state: "connecting", attempt: 2 });
    expect(away.last.size).toBe(1);
    const back = withLink(away, { state: "live", node: "12D3KooWtest0001" });
    expect([back.last.size, back.gaps - away.gaps]).toEqual([0, 1]);
  });

  it("report an interruption, and trigger a reload when it ends", () => {
    const away = withInterruption(withChanges(live, [changeOf({})], 0), true, "it does not answer");
    expect(away.interrupted).toBe("it does not answer");
    const back = withInterruption(away, false, "");
    expect([back.interrupted, back.last.size, back.gaps - away.gaps]).toEqual([null, 0, 1]);
    expect(withInterruption(back, false, "")).toBe(back);
  });

  it("report why the stream was closed", () => {
    const error = new MeshError("PERMISSION_DENIED", "ann may not watch pins");
    expect(withLink(live, { state: "closed", error })).toMatchObject({
      link: "closed",
      problem: "ann may not watch pins",
    });
  });
});
