import * as z from "zod";
import { boardSchema } from "./board.ts";
import {
  displayNameSchema,
  labelsSchema,
  multiaddrTextSchema,
  nodeIdSchema,
  nodeNameSchema,
  timestampSchema,
  typedLabelsSchema,
} from "./primitives.ts";

/** `peer`: the node runs a peer. `manual`: an operator registered the machine, and it runs no peer yet. */
export const nodeKindSchema = z.enum(["peer", "manual"]);

/** A roster entry, at `nodes/<id>` in the mesh document. Any peer can write it for an authorized user. */
export const nodeRecordSchema = z.object({
  /** Never changes. */
  id: nodeIdSchema,
  kind: nodeKindSchema,
  /** Works in place of the id in requests. */
  name: nodeNameSchema,
  /** Jobs, flags and templates select nodes by these. */
  labels: labelsSchema,
  /** When the node was added. */
  createdAt: timestampSchema,
  /** When this entry last changed. */
  updatedAt: timestampSchema,
  /** The host name or address of a manually registered machine. Peers publish theirs in `announcements`. */
  address: z.string().max(253).optional(),
  /** The hardware address of a manually registered machine. */
  macAddress: z
    .string()
    .regex(/^[0-9a-f]{2}(:[0-9a-f]{2}){5}$/, "must be a MAC address such as dc:a6:32:01:02:03")
    .optional(),
});
export type NodeRecord = z.infer<typeof nodeRecordSchema>;

/** A node's site: its label `site`. The nodes without that label share the site `""`. */
export function siteOf(node: Pick<NodeRecord, "labels"> | undefined): string {
  return node?.labels.site ?? "";
}

/**
 * The site with the most nodes. In a tie, the one without a name wins, and then the first in the alphabet.
 *
 * @param sites the site of each node
 */
export function mainSiteOf(sites: readonly string[]): string {
  const sizes = new Map<string, number>();
  for (const site of sites) sizes.set(site, (sizes.get(site) ?? 0) + 1);
  const largest = Math.max(...sizes.values());
  return [...sizes.keys()].sort().find((site) => sizes.get(site) === largest) ?? "";
}

/** Names a site in a sentence, after "at". */
export function describeSite(site: string): string {
  return site === "" ? "the default site" : `site ${site}`;
}

/**
 * A node's display name, at `display-names/<id>` in the mesh document. It is separate from the roster, because older
 * peers rewrite a whole roster entry and would drop it.
 */
export const nodeDisplayNameSchema = z.object({
  id: nodeIdSchema,
  text: displayNameSchema.optional(),
  /** The original values of labels that had to be converted for the roster, by key. */
  labels: typedLabelsSchema.optional(),
});

/**
 * A peer's addresses and version, at `announcements/<id>` in the mesh document. Only that peer writes it, and only
 * when it changes.
 */
export const announcementSchema = z.object({
  id: nodeIdSchema,
  /** The addresses of its mesh port, best first. */
  addresses: z.array(multiaddrTextSchema).max(32),
  version: z.string().max(64),
  /** See `PROTOCOL`. The first protocol had no number. */
  protocol: z.int().optional(),
  apiUrls: z.array(z.url()).max(32),
  /** Whether the machine's TPM protects its private keys. Omitted without a TPM. */
  keysInTpm: z.boolean().optional(),
});
export type Announcement = z.infer<typeof announcementSchema>;

/** Key `board/<id>` of a node's own document. */
export const boardRecordSchema = z.object({
  id: nodeIdSchema,
  board: boardSchema,
  detectedAt: timestampSchema,
});
