// Up to release 0.4.0, a channel's signature covered neither its display name nor the topic `security`, which were kept beside it.
import { hash } from "node:crypto";
import { canonicalJson, type ReadonlyDocument } from "@pi-controller/document";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { displayNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { channelOptionsSchema, TOPICS, type Topic } from "../contract/index.ts";

const topicsSchema = channelOptionsSchema.shape.topics;

// Releases 0.2.0 and 0.3.0 had them in the mesh document, by channel id.
const displayNames = { name: "alert-channel-names", schema: z.object({ displayName: displayNameSchema }) };
const chosenTopics = { name: "alert-channel-topics", schema: z.object({ topics: topicsSchema }) };

function recordSchema() {
  return z.object({
    name: z.string(),
    id: z.string(),
    version: z.int(),
    verb: z.enum(["create", "update", "delete"]),
    kind: z.string(),
    ...channelOptionsSchema.shape,
    to: z.array(z.string()),
    secretDigest: z.string(),
    signature: z.string(),
    lineage: z.unknown().optional(),
    /** Release 0.4.0 had them here. */
    unsigned: z
      .object({ topics: topicsSchema, displayName: displayNameSchema.nullable() })
      .optional()
      .catch(undefined),
  });
}

/** @param mesh may be left out if only the records' names and digests are needed */
export function formerChannels(mesh?: ReadonlyDocument): Formerly {
  const source = formerSource("alert-channels", recordSchema, ({ lineage, unsigned, ...record }) => {
    const { id, signature, verb, version, ...settings } = record;
    const { displayName } = unsigned ?? mesh?.collection(displayNames).get(id) ?? {};
    const { topics } = unsigned ?? mesh?.collection(chosenTopics).get(id) ?? {};
    const spec = {
      ...settings,
      ...(displayName && { displayName }),
      topics: allTopicsOf(record.topics, topics),
    };
    return {
      ...{ name: record.name, lineage, signature, version },
      digest: hash("sha256", canonicalJson({ ...record, signature: "", purpose: "alert channel" })),
      rights: [{ verb, resource: "alerts" }],
      content: verb === "delete" ? null : spec,
    };
  });
  return { sources: withLostEdits(source), backup: translateBackup, secret: readSecret };
}

function readSecret(json: unknown): ReturnType<NonNullable<Formerly["secret"]>> {
  const value: unknown = Reflect.get(Object(json) as object, "destination");
  return value === undefined ? undefined : { text: canonicalJson(json), value };
}

/** The node that made a backup put the destinations that it held into the part itself. */
function translateBackup(saved: unknown): unknown {
  const channelSchema = z.looseObject({
    kind: z.string(),
    options: z.looseObject({ topics: topicsSchema }),
    allTopics: topicsSchema.optional(),
    destination: z.looseObject({}).optional(),
  });
  const { data } = z.object({ channels: z.array(channelSchema) }).safeParse(saved);
  const resources = data?.channels.map(({ allTopics, destination, options, ...channel }) => ({
    // No secret has this digest, so a channel without one is reported.
    secretDigest: "0".repeat(64),
    ...channel,
    ...options,
    topics: allTopicsOf(options.topics, allTopics),
    to: destination?.["to"],
    ...(destination && { destination: { ...destination, kind: channel.kind } }),
  }));
  return { resources };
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
