import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, test } from "vitest";
import { broadcaster } from "./broadcaster.ts";

test("repeats an update for peers that gossip did not reach yet, and stops when all were told or it takes too long", async () => {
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

describe("without connections", () => {
  const header = { kind: "mesh", epoch: "0123456789abcdef" } as const;
  const update = new Uint8Array([1, 2, 3]);

  function lonePeer() {
    const clock = new VirtualClock();
    const connected: string[] = [];
    const recipients: string[][] = [];
    const publish = async () => {
      recipients.push([...connected]);
      return [...connected];
    };
    const gossip = { publish, subscribe: () => () => undefined };
    const broadcast = broadcaster({ gossip, clock, logger: silentLogger, reachablePeers: () => connected });
    return { broadcast, clock, connected, recipients };
  }

  test("repeats a mesh update from start-up until a peer has it", async () => {
    const { broadcast, clock, connected, recipients } = lonePeer();
    broadcast(header, update);
    await clock.advance(300);
    connected.push("node-b");
    await clock.advance(60_000);
    expect(recipients).toEqual([[], [], ["node-b"]]);
  });

  test("does not repeat node updates or later mesh updates", async () => {
    const { broadcast, clock, recipients } = lonePeer();
    broadcast({ kind: "node", guid: "guid" }, update);
    await clock.advance(60_000);
    broadcast(header, update);
    await clock.advance(60_000);
    expect(recipients).toEqual([[], []]);
  });
});
