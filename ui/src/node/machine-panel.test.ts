import type { NodeView } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { restartStanding } from "./machine-panel.tsx";

type Membership = NodeView["membership"];
const restart = { atMs: 1_000, bootEpoch: 4 };

function standing(
  state: Membership["state"],
  minutes: number,
  { bootEpoch = 4, isHeard = true, isSimulated = false } = {},
) {
  const membership = { state, bootEpoch, since: null, incarnation: 0 } satisfies Membership;
  const board = isSimulated ? ({ simulated: true } as NodeView["board"]) : null;
  return restartStanding(restart, { board, membership }, { isHeard, nowMs: 1_000 + minutes * 60_000 });
}

describe("the restart of a node", () => {
  it("is under way until the node is alive with a new start", () => {
    const underWay = { underWay: true, text: "Restarting…" };
    expect(standing("alive", 0)).toEqual(underWay);
    expect(standing("left", 1)).toEqual(underWay);
    expect(standing("dead", 5)).toEqual(underWay);
    expect(standing("dead", 5, { bootEpoch: 5 })).toEqual(underWay);
    expect(standing("alive", 5, { bootEpoch: 5 })).toBeNull();
  });

  it("says what to look at when the node does not end, or does not come back", () => {
    expect(standing("alive", 4)).toMatchObject({
      underWay: false,
      text: expect.stringContaining("still runs"),
    });
    expect(standing("dead", 11)).toMatchObject({
      underWay: false,
      text: expect.stringContaining("not back 11 min after"),
    });
  });

  it("knows nothing of a node that this page has lost, such as the one that serves it", () => {
    expect(standing("alive", 4, { isHeard: false })?.underWay).toBe(true);
    expect(standing("alive", 11, { isHeard: false })?.text).toContain("not back");
  });

  it("is over soon on a simulated machine, whose peer goes on", () => {
    expect(standing("alive", 0, { isSimulated: true })?.underWay).toBe(true);
    expect(standing("alive", 1, { isSimulated: true })).toBeNull();
  });
});
