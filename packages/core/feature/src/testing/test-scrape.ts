import type { NodeId } from "@pi-controller/schema";
import type { Scrape } from "../metrics.ts";

/** A scrape of the reporter by a caller with all rights, for a collector that asks no other node. */
export function testScrape(self: NodeId, changes: Partial<Scrape> = {}): Scrape {
  const cannotSign = () => Promise.reject(new Error("A test's scrape cannot sign"));
  return {
    call: {
      requester: { userName: "admin", userId: null, refusal: () => undefined },
      correlationId: "scrape",
      idempotencyKey: undefined,
      timeoutMs: 8_000,
      evidence: cannotSign,
      signIntent: cannotSign,
    },
    self,
    members: [],
    isReporter: true,
    wants: () => true,
    nodeLabel: (node) => node,
    streamsOf: () => 0,
    ...changes,
  };
}
