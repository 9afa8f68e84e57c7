import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, test } from "vitest";
import { broadcaster } from "./broadcaster.ts";

test("broadcasts an update once, and sends it directly to the connected peers that gossip has missed", async () => {
  const sent: [to: string, frame: Uint8Array][] = [];
  const broadcast = broadcaster({
    gossip: {
      async publish(_topic, frame) {
        sent.push(["all", frame]);
        return ["node-b"];
      },
      subscribe: () => () => undefined,
    },
    network: {
      async request(peer, _method, frame) {
        sent.push([peer, frame]);
        throw new Error("It has disconnected");
      },
    },
    logger: silentLogger,
    reachablePeers: () => ["node-b", "node-c"],
  });
  broadcast({ kind: "mesh", epoch: "0123456789abcdef" }, new Uint8Array([1, 2, 3]));
  await new VirtualClock().advance(1);
  expect(sent.map(([to]) => to)).toEqual(["all", "node-c"]);
  expect(sent[1]?.[1]).toEqual(sent[0]?.[1]);
});
