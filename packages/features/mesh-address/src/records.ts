import { defineCollection } from "@pi-controller/document";
import type { ResourceStore } from "@pi-controller/feature/resources";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { MeshAddress } from "./contract/index.ts";

export interface ChosenAddress {
  readonly address: string;
  readonly site?: string | undefined;
}
export type AddressStore = ResourceStore<ChosenAddress, MeshAddress>;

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
