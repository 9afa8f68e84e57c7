import { hash, timingSafeEqual } from "node:crypto";
import type { NodeId } from "@pi-controller/schema";
import type { SelfReportSigner } from "../membership/local-member.ts";

/**
 * Replaces real keys in simulations and tests, where ids are names. Signatures are cheap, deterministic, and
 * invalid for any other node or bytes. They provide no security, since anyone can compute them.
 */
export function simulatedSigner(self: NodeId): SelfReportSigner {
  return {
    sign: (bytes) => markOf(self, bytes),
    verify: (node, bytes, signature) => {
      const mark = markOf(node, bytes);
      return signature.byteLength === mark.byteLength && timingSafeEqual(mark, signature);
    },
  };
}

function markOf(node: NodeId, bytes: Uint8Array): Buffer {
  return hash("sha512", Buffer.concat([Buffer.from(`${node}\n`), bytes]), "buffer");
}
