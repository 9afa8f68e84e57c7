import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, test } from "vitest";
import { broadcaster } from "./broadcaster.ts";

/** Broadcasts an update that gossip brings only to node-b. @returns where it was sent */
async function recipientsIfNodeCAnswers(code: "UNAVAILABLE" | "UNIMPLEMENTED"): Promise<string[]> {
  const clock = new VirtualClock();
  const recipients: string[] = [];
  const broadcast = broadcaster({
    gossip: {
      async publish() {
        recipients.push("all");
        return ["node-b"];
      },
      subscribe: () => () => undefined,
    },
    network: {
      async request(peer) {
        recipients.push(peer);
        throw new MeshError(code, "No");
      },
    },
    clock,
    logger: silentLogger,
    reachablePeers: () => ["node-b", "node-c"],
  });
  broadcast({ kind: "mesh", epoch: "0123456789abcdef" }, new Uint8Array([1, 2, 3]));
  await clock.advance(60_000);
  return recipients;
}

test("broadcasts an update once, and sends it directly to a connected peer that gossip has missed", async () => {
  expect(await recipientsIfNodeCAnswers("UNAVAILABLE")).toEqual(["all", "node-c"]);
});

test("broadcasts it once more if that peer runs an older release", async () => {
  expect(await recipientsIfNodeCAnswers("UNIMPLEMENTED")).toEqual(["all", "node-c", "all"]);
});
