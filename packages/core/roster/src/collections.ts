import { defineCollection } from "@pi-controller/document";
import {
  announcementSchema,
  boardRecordSchema,
  nodeDisplayNameSchema,
  nodeRecordSchema,
} from "@pi-controller/schema";

/** Every node, alive or not, until an operator removes it. For the names and labels that are in force, ask `NodeDirectory`. */
export const nodesCollection = defineCollection({
  name: "nodes",
  backup: { part: "nodes" },
  schema: nodeRecordSchema,
});

/** The nodes' first display names, in the mesh document. */
export const displayNamesCollection = defineCollection({
  name: "display-names",
  backup: { part: "nodes" },
  schema: nodeDisplayNameSchema,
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
