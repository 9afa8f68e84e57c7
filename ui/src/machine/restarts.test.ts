import type { NodeView } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { restartProgress } from "./restarts.tsx";

type Membership = NodeView["membership"];
const restart = { atMs: 1_000, bootEpoch: 4 };

function progress(
  state: Membership["state"],
  minutes: number,
  { bootEpoch = 4, isCurrent = true, isSimulated = false } = {},
) {
  const membership = { state, bootEpoch, since: null, incarnation: 0 } satisfies Membership;
  const board = isSimulated ? ({ simulated: true } as NodeView["board"]) : null;
  return restartProgress(restart, { board, membership }, { isCurrent, nowMs: 1_000 + minutes * 60_000 });
}

describe("the restart of a node", () => {
  it("is in progress until the node is alive with a new boot epoch", () => {
    const underWay = { underWay: true, text: "Restarting…" };
    expect(progress("alive", 0)).toEqual(underWay);
    expect(progress("left", 1)).toEqual(underWay);
    expect(progress("dead", 5)).toEqual(underWay);
    expect(progress("dead", 5, { bootEpoch: 5 })).toEqual(underWay);
    expect(progress("alive", 5, { bootEpoch: 5 })).toBeNull();
  });

  it("says what to check if the node does not stop, or does not come back", () => {
    expect(progress("alive", 4)).toMatchObject({
      underWay: false,
      text: expect.stringContaining("still running"),
    });
    expect(progress("dead", 11)).toMatchObject({
      underWay: false,
      text: expect.stringContaining("not back 11 min after"),
    });
  });

  it("does not trust the state of a node while the page is disconnected", () => {
    expect(progress("alive", 4, { isCurrent: false })?.underWay).toBe(true);
    expect(progress("alive", 11, { isCurrent: false })?.text).toContain("not back");
  });

  it("ends soon on a simulated machine, whose peer keeps running", () => {
    expect(progress("alive", 0, { isSimulated: true })?.underWay).toBe(true);
    expect(progress("alive", 1, { isSimulated: true })).toBeNull();
  });
});
