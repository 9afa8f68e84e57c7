import { defineCollection } from "@pi-controller/document";
import { dnsLabelSchema, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_TEMPLATE_ENTRIES } from "./contract/index.ts";
import type { TemplatesContext } from "./ports.ts";

/** An edit that has failed halfway leaves both the old and the new entries. */
const names = z.array(dnsLabelSchema).max(2 * MAX_TEMPLATE_ENTRIES);

/** In the document of each node that follows a template, by the template's name. It is only for listing. */
export const instancesCollection = defineCollection({
  name: "template-instances",
  backup: { omitted: "derived" },
  schema: z.object({ devices: names, rules: names, edited: names.optional() }),
});

/** @returns undefined unless the node has published that it follows the template */
export function instancesAt(documents: TemplatesContext["documents"], node: NodeId, template: string) {
  return documents.node(node).collection(instancesCollection).get(template);
}

/** What a node remembers of a device or rule that it has made from a template. */
export const madeInstanceSchema = z.object({
  name: z.string(),
  /** Its name in the template. */
  entry: z.string(),
  /** Of the entry as it was saved. Empty if it has to be saved again. */
  digest: z.string(),
  /** By which a device is found after a rename. */
  id: z.string().optional(),
  /** The name of a renamed device, for as long as the template's rules have it. */
  formerName: z.string().optional(),
});
export type MadeInstance = z.infer<typeof madeInstanceSchema>;
