import { defineCollection } from "@pi-controller/document";
import {
  announcementSchema,
  boardRecordSchema,
  nodeDisplayNameSchema,
  nodeIdSchema,
  nodeRecordSchema,
} from "@pi-controller/schema";
import * as z from "zod";

/** Every node, alive or not, until an operator removes it. For the names and labels that are in force, ask `NodeDirectory`. */
export const nodesCollection = defineCollection({
  name: "nodes",
  backup: { part: "machines" },
  schema: nodeRecordSchema,
});

/** The nodes' first display names, in the mesh document. */
export const displayNamesCollection = defineCollection({
  name: "display-names",
  backup: { part: "nodes" },
  schema: nodeDisplayNameSchema,
});

/** Each peer's signature of its record and its display name. */
export const proofsCollection = defineCollection({
  name: "entry-proofs",
  backup: { omitted: "derived" },
  schema: z.object({ id: nodeIdSchema, version: z.int(), signature: z.base64url().max(128) }),
});

/** Each peer's self-description, in the mesh document. Only that peer writes it. */
export const announcementsCollection = defineCollection({
  name: "announcements",
  backup: { omitted: "derived" },
  schema: announcementSchema,
  isEssential: true,
});

/** Each machine's board description, in its node's own document. */
export const boardsCollection = defineCollection({
  name: "board",
  backup: { omitted: "derived" },
  schema: boardRecordSchema,
});
