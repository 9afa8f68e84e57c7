import { silentLogger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { expect, test, vi } from "vitest";
import { broadcaster } from "./broadcaster.ts";

test("broadcasts an update once, and sends it directly to a connected peer that gossip has missed", async () => {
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
        throw new MeshError("UNAVAILABLE", "No");
      },
    },
    logger: silentLogger,
    reachablePeers: () => ["node-b", "node-c"],
  });
  broadcast({ kind: "mesh", epoch: "0123456789abcdef" }, new Uint8Array([1, 2, 3]));
  await vi.waitFor(() => expect(recipients).toEqual(["all", "node-c"]));
});
