import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import type { MeshContext } from "@pi-controller/feature";
import {
  TrackedCollection,
  type TrackedCollectionComponents,
} from "@pi-controller/feature/tracked-collection";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { removeMeshAddress, setMeshAddress } from "./contract/index.ts";

/** The key of the only record in its collection. */
export const MESH = "mesh";

/** Signed by the user who chose the address. Otherwise any member could make all nodes take the router's address. */
export const meshAddressesCollection = defineCollection({
  name: "mesh-address",
  backup: { part: "mesh-address" },
  schema: z.object({
    address: z.ipv4(),
    /** The site at which it was found to be free. Like the nodes' labels, it is not signed. Omitted for the default site. */
    site: z.string().max(63).optional(),
    signature: z.string().max(8_192),
  }),
});

export type SignedAddress = TrackedCollection<{
  address: string;
  site?: string | undefined;
  signature: string;
}>;

export function createSignedAddress(
  components: TrackedCollectionComponents & Pick<MeshContext, "calls">,
): SignedAddress {
  return new TrackedCollection(components, {
    kind: "mesh-address",
    collection: meshAddressesCollection,
    whenLapsed: "persists",
    digestOf: ({ address }) => hash("sha256", canonicalJson({ kind: "mesh address", address })),
    keyOf: () => MESH,
    right: { verb: "update", resource: "mesh" },
    describe: ({ address }) => `Virtual address ${address}`,
    subjectOf: () => "the virtual address",
    contentOf: ({ address }) => ({ address }),
    page: "mesh",
    restore: ({ address }, call) => components.calls.call(setMeshAddress, { address }, call),
    removerOf: () => (call) => components.calls.call(removeMeshAddress, {}, call),
  });
}

/** Each node's state regarding the shared address, in its own document. */
export const addressNodesCollection = defineCollection({
  name: "mesh-address-node",
  backup: { omitted: "derived" },
  schema: z.object({
    node: nodeIdSchema,
    address: z.ipv4(),
    hasIt: z.boolean(),
    problem: z.string().max(300).nullable(),
  }),
});
