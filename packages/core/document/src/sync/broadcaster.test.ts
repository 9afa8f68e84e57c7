import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, test } from "vitest";
import type { Intake } from "../intake.ts";
import { Broadcaster } from "./broadcaster.ts";

test("repeats an update for peers that gossip did not reach yet, and stops when all were told or it takes too long", async () => {
  const clock = new VirtualClock();
  const reached: string[] = ["node-b"];
  let published = 0;
  const broadcaster = new Broadcaster({
    gossip: {
      publish: async () => {
        published++;
        return [...reached];
      },
      subscribe: () => () => undefined,
    },
    intake: undefined as unknown as Intake,
    clock,
    logger: silentLogger,
    reachablePeers: () => ["node-b", "node-c"],
    onMissing: () => undefined,
  });
  const update = new Uint8Array([1, 2, 3]);
  broadcaster.publish({ kind: "mesh", epoch: "0123456789abcdef" }, update);
  await clock.advance(800);
  expect(published).toBe(3);
  reached.push("node-c");
  await clock.advance(60_000);
  expect(published).toBe(4);
  reached.pop();
  broadcaster.publish({ kind: "mesh", epoch: "0123456789abcdef" }, update);
  await clock.advance(60_000);
  expect(published).toBe(10);
});
