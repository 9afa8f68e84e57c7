// Up to release 0.4.0, a channel's signature covered neither its display name nor the topic `security`, which were kept beside it.
import { defineCollection, type ReadonlyDocument } from "@pi-controller/document";
import { displayNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { channelOptionsSchema, TOPICS, type Topic } from "../contract/index.ts";

const topicsSchema = channelOptionsSchema.shape.topics;

/** Never written. Release 0.4.0 has here what earlier ones have only in the two collections. */
export const unsignedField = {
  unsigned: z
    .object({ topics: topicsSchema, displayName: displayNameSchema.nullable() })
    .optional()
    .catch(undefined),
};

/** In the mesh document, by channel id. */
export const displayNamesCollection = defineCollection({
  name: "alert-channel-names",
  backup: { part: "alerts" },
  schema: z.object({ displayName: displayNameSchema }),
});

/** In the mesh document, by channel id, if the topics do not follow from the signed record. */
export const topicsCollection = defineCollection({
  name: "alert-channel-topics",
  backup: { part: "alerts" },
  schema: z.object({ topics: topicsSchema }),
});

interface AnyRecord extends z.infer<z.ZodObject<typeof unsignedField>> {
  readonly id: string;
  readonly displayName?: string | null | undefined;
  readonly topics: Topic[];
}

/** A record of any release, with its display name and all its topics. The result does not have the signed digest. */
export function decodeChannel<Stored extends AnyRecord>(
  { unsigned, ...record }: Stored,
  mesh: ReadonlyDocument,
): Omit<Stored, "unsigned"> {
  if (record.displayName !== undefined) return record;
  const named = unsigned ?? mesh.collection(displayNamesCollection).get(record.id);
  const chosen = unsigned ?? mesh.collection(topicsCollection).get(record.id);
  return {
    ...record,
    displayName: named?.displayName ?? null,
    topics: allTopicsOf(record.topics, chosen?.topics),
  };
}

const oldSavedChannelSchema = z.looseObject({
  options: z.looseObject({ topics: topicsSchema }),
  allTopics: topicsSchema.optional(),
});

/** A channel in a backup of any release. The old ones have `options`, with the signed topics. */
export function decodeSavedChannel(saved: unknown): unknown {
  const old = oldSavedChannelSchema.safeParse(saved).data;
  if (old === undefined) return saved;
  const { allTopics, options, ...channel } = old;
  return { ...channel, ...options, topics: allTopicsOf(options.topics, allTopics) };
}

/**
 * Unless its owner has chosen, a channel that reports nodes reports security too.
 *
 * @param chosen ignored if it contradicts the record, which a node of 0.2.0 may have changed since
 */
function allTopicsOf(signed: Topic[], chosen: Topic[] | undefined): Topic[] {
  if (chosen !== undefined && signedTopicsOf(chosen).join() === signed.join()) return chosen;
  return signed.includes("nodes") ? [...signed, "security"] : signed;
}

/** `voltage` stood in the record of a channel whose only topic was `security`. */
function signedTopicsOf(topics: readonly Topic[]): Topic[] {
  const signed = TOPICS.filter((topic) => topic !== "security" && topics.includes(topic));
  return signed.length > 0 ? signed : ["voltage"];
}
