import { defineCollection } from "@pi-controller/document";
import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";

export const MAX_VOTERS = 5;
/** The generation is the top of a token, and tokens must stay safe integers; see `tokenRange`. */
export const MAX_GENERATION = 511;

export const randomIdSchema = z.string().regex(/^[0-9a-f]{32}$/);

/** A voter is a node with a particular store. A node that loses its data gets another store id, and so is another voter. */
const seatSchema = z.object({ node: z.string().max(128), store: randomIdSchema });
export type Seat = z.infer<typeof seatSchema>;

export const setIdSchema = z.object({
  /** How often an admin has forced a new set. */
  generation: z.int().min(0).max(MAX_GENERATION),
  /** Chosen at random for the first set and for each forced one, and inherited by their successors; see `lineage.ts`. */
  lineage: randomIdSchema,
  epoch: z.int().min(1),
});
export type SetId = z.infer<typeof setIdSchema>;

export const voterSetSchema = setIdSchema.extend({
  voters: z.array(seatSchema).min(1).max(MAX_VOTERS),
  /** The voters whose state this set takes over. With them, any peer can finish the handover. */
  previous: z.array(seatSchema).max(MAX_VOTERS),
  isForced: z.boolean(),
  /** When this generation was forced, by the wall clock. */
  resetAtMs: z.number().optional(),
});
export type VoterSet = z.infer<typeof voterSetSchema>;

/** In the mesh document, so that all peers find the voters. It only spreads what the voters have decided. */
export const voterSetsCollection = defineCollection({
  name: "lock-voters",
  backup: { omitted: "identity" },
  schema: voterSetSchema,
});

export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

export function nodesOf(seats: readonly Seat[]): readonly NodeId[] {
  return seats.map(({ node }) => node);
}

export function idOf({ epoch, generation, lineage }: SetId): SetId {
  return { generation, lineage, epoch };
}

/** Whether `one` replaces `other`. Undefined stands for the time before the first set. */
export function isNewer(one: SetId | undefined, other: SetId | undefined): boolean {
  if (one === undefined || other === undefined) return one !== undefined;
  if (one.generation !== other.generation) return one.generation > other.generation;
  return one.lineage === other.lineage ? one.epoch > other.epoch : one.lineage > other.lineage;
}

export function isSameSet(one: SetId | undefined, other: SetId | undefined): boolean {
  return !isNewer(one, other) && !isNewer(other, one);
}
