import { createHash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

/** The key of the only record in its collection. */
export const MESH = "mesh";

/** Signed by the user who chose the address. Otherwise any member could make all nodes take the router's address. */
export const meshAddressesCollection = defineCollection({
  name: "mesh-address",
  schema: z.object({ address: z.ipv4(), signature: z.string().max(8_192) }),
});

/** @returns the SHA-256 that the user signs, in hexadecimal */
export function addressDigest(address: string): string {
  return createHash("sha256")
    .update(canonicalJson({ kind: "mesh address", address }))
    .digest("hex");
}

/** Each node's state regarding the shared address, in its own document. */
export const addressNodesCollection = defineCollection({
  name: "mesh-address-node",
  schema: z.object({
    node: nodeIdSchema,
    address: z.ipv4(),
    hasIt: z.boolean(),
    problem: z.string().max(300).nullable(),
  }),
});
