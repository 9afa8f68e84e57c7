import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, test } from "vitest";
import { broadcaster } from "./broadcaster.ts";

test("rebroadcasts an update until all peers have it or the retries run out", async () => {
  const clock = new VirtualClock();
  const reached: string[] = ["node-b"];
  let published = 0;
  const broadcast = broadcaster({
    gossip: {
      publish: async () => {
        published++;
        return [...reached];
      },
      subscribe: () => () => undefined,
    },
    clock,
    logger: silentLogger,
    reachablePeers: () => ["node-b", "node-c"],
  });
  const update = new Uint8Array([1, 2, 3]);
  broadcast({ kind: "mesh", epoch: "0123456789abcdef" }, update);
  await clock.advance(800);
  expect(published).toBe(3);
  reached.push("node-c");
  await clock.advance(60_000);
  expect(published).toBe(4);
  reached.pop();
  broadcast({ kind: "mesh", epoch: "0123456789abcdef" }, update);
  await clock.advance(60_000);
  expect(published).toBe(10);
});
