import { describe, expect, it } from "vitest";
import { ManualClock } from "../../testing/fake-peer.ts";
import { MoveGuard } from "./move-guard.ts";

function drawTwoTiles() {
  const clock = new ManualClock();
  const guard = new MoveGuard(clock);
  function add(y: number) {
    const tile = { y, ignoresTaps: false };
    guard.add({
      position: () => ({ x: 0, y: tile.y }),
      setIgnoresTaps(ignores) {
        tile.ignoresTaps = ignores;
      },
    });
    return tile;
  }
  const [upper, lower] = [add(0), add(100)];
  guard.check();
  function moveLower(byPx: number): void {
    lower.y += byPx;
    guard.check();
  }
  return { add, clock, guard, lower, moveLower, upper };
}

describe("MoveGuard", () => {
  it("lets the first tiles work at once", () => {
    expect(drawTwoTiles().upper.ignoresTaps).toBe(false);
  });

  it("blocks only the tile that has moved", () => {
    const { lower, moveLower, upper } = drawTwoTiles();
    moveLower(100);
    expect([upper.ignoresTaps, lower.ignoresTaps]).toEqual([false, true]);
  });

  it("frees a tile half a second after its last move", async () => {
    const { clock, lower, moveLower } = drawTwoTiles();
    moveLower(100);
    await clock.advance(400);
    moveLower(100);
    await clock.advance(400);
    expect(lower.ignoresTaps).toBe(true);
    await clock.advance(100);
    expect(lower.ignoresTaps).toBe(false);
  });

  it("allows small moves until they add up", () => {
    const { lower, moveLower } = drawTwoTiles();
    moveLower(15);
    expect(lower.ignoresTaps).toBe(false);
    moveLower(15);
    expect(lower.ignoresTaps).toBe(true);
  });

  it("blocks a tile that appears among the others", () => {
    const { add, guard } = drawTwoTiles();
    const added = add(100);
    guard.check();
    expect(added.ignoresTaps).toBe(true);
  });
});
