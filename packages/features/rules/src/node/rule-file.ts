import { storedSnapshotSchema } from "@pi-controller/device-model/snapshot";
import type { Collection } from "@pi-controller/document";
import { type StateList, stateList } from "@pi-controller/feature/state";
import * as z from "zod";
import { outcomeSchema } from "../contract/index.ts";
import { pausedSchema } from "../engine/pauses.ts";
import { isUnmigrated } from "../migrations/old-copies.ts";
import { type PublishedRule, ruleRecordSchema } from "../published.ts";
import { fitted } from "../room.ts";

const timeMsSchema = z.int().min(0).max(Date.UTC(9999, 0));

export const storedRuleSchema = ruleRecordSchema.extend({
  /** The text that `signature` covers. */
  text: z.string(),
  signature: z.string(),
  /** Empty if the text has them. Read them with `grantsIn`. */
  jobGrants: z.record(z.string(), z.string()),
  /** The meanings of its devices when it was saved or, if those are not known, when they were first seen. */
  meanings: z.record(z.string(), z.string()).optional(),
  /** Why the loop guard or an old card has stopped it. */
  suspension: z.string().optional(),
  /** It comes from an old card, and was changed or deleted after that was copied. */
  isOutdated: z.literal(true).optional(),
  /** The faults that have been reported and still last, so that a restart does not report them again. */
  reportedFaults: z.array(z.string()).optional(),
  /** Whether its block holds, so that its hysteresis, durations and off delay still apply after a restart or an edit. */
  isBlocking: z.boolean().optional(),
  lastFiredAtMs: timeMsSchema.optional(),
  /** When its time was last due without firing it. */
  lastSkippedAtMs: timeMsSchema.optional(),
  /** For a power cut; see `SnapshotKeeper`. */
  snapshot: storedSnapshotSchema.optional().catch(undefined),
  /** What an interrupted sequence has not set back, until something else does. */
  leftOff: z
    .object({ cause: z.string(), paused: z.array(pausedSchema) })
    .optional()
    .catch(undefined),
  /** Oldest first. */
  outcomes: z.array(outcomeSchema.omit({ at: true }).extend({ atMs: timeMsSchema })).optional(),
});
export type StoredRule = z.infer<typeof storedRuleSchema>;

/** The published form of a rule. */
function publicationOf(record: StoredRule): PublishedRule {
  const {
    author,
    followsZone,
    isSuspended,
    jobGrants,
    revision,
    signature,
    spec,
    template,
    text,
    updatedAt,
  } = record;
  // Enabling a rule signs it again, so the signatures of a disabled one do not matter.
  const signed = spec.enabled &&
    template === undefined && { text: fitted(text, { jobGrants, signature, spec }), signature, jobGrants };
  return {
    author,
    revision,
    spec,
    updatedAt,
    ...(followsZone && { followsZone }),
    ...(template !== undefined && { template }),
    ...(signed && { signed }),
    ...(signed && isSuspended && { isSuspended }),
  };
}

export type RuleFile = StateList<StoredRule>;

export const RULES_LAYOUT = { field: "rules", isRemovedWhenEmpty: true };
export const rulesFormat = stateList(storedRuleSchema, RULES_LAYOUT);

/** Writes a rule's copy to its node's document, unless that has it. @throws MeshError as `Collection.put` */
export async function publishRule(records: Collection<PublishedRule>, record: StoredRule): Promise<void> {
  const publication = publicationOf(record);
  const { isSuspended, revision, signed, spec } = publication;
  const published = records.get(spec.name);
  const isSame = published?.revision === revision && !isUnmigrated(published.spec, spec);
  if (isSame && published.signed?.signature === signed?.signature && published.isSuspended === isSuspended)
    return;
  await records.put(spec.name, publication);
}
