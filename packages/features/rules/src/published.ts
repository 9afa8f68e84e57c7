import { deviceAlarmSchema, deviceNameSchema } from "@pi-controller/device-model";
import { defineCollection, MAX_RECORD_LENGTH } from "@pi-controller/document";
import { type NodeId, nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  isOff,
  MAX_ACTIONS,
  type Rule,
  type RuleSpec,
  ruleInTimeZone,
  ruleSpecSchema,
  settingsOf,
  timeZoneOfRule,
} from "./contract/index.ts";
import { withdrawalKey, withdrawalsCollection } from "./migrations/withdrawals.ts";
import type { RulesContext } from "./ports.ts";

const shareSchema = z.strictObject({
  node: nodeIdSchema,
  outputs: z.array(deviceNameSchema).max(MAX_ACTIONS),
});
export type Share = z.infer<typeof shareSchema>;

/** A rule as it is signed and stored. */
export const placedSpecSchema = ruleSpecSchema.extend({
  /** Only for a rule with outputs on several nodes. */
  placement: z
    .strictObject({
      /** The same on all nodes, and new with every save. */
      version: z.string().max(64),
      /** The first is that of the lead, which also runs the jobs, alerts and alarms. */
      shares: z.array(shareSchema).min(2).max(MAX_ACTIONS),
    })
    .optional(),
});
export type PlacedSpec = z.infer<typeof placedSpecSchema>;

export function withoutPlacement({ placement: _placement, ...spec }: PlacedSpec): RuleSpec {
  return spec;
}

export const ruleRecordSchema = z.object({
  spec: placedSpecSchema,
  author: z.string().max(256),
  updatedAt: timestampSchema,
  /** Changes with every save, even while the clock stands still. */
  revision: z.string().max(64),
  /** Its author has named no time zone. The zone in `spec` is the mesh's at that time. */
  followsZone: z.literal(true).optional(),
  /** Its node does not run it, for whatever reason. The mesh's copy says so, because a damaged file loses the reason. */
  isSuspended: z.literal(true).optional(),
  /** The node template that has made it. The rule's signature is that template's, and so is not published with the rule. */
  template: z.string().max(63).optional(),
});

/** A rule with the time zone that it runs in, which may differ from the signed one. */
export function currentSpec(
  { followsZone, spec }: Pick<PublishedRule, "followsZone" | "spec">,
  meshZone: string | undefined,
): PlacedSpec {
  const hasMoved = followsZone === true && meshZone !== undefined && meshZone !== timeZoneOfRule(spec);
  return hasMoved ? ruleInTimeZone(spec, meshZone) : spec;
}

const signatureSchema = z.string().max(8_192);

/** None of it is secret: a signature fits only this text on its nodes, and a grant is useless without that node's key. */
export const signedRuleSchema = z.object({
  /** The text of the rule's edit, or else the rule as JSON. A published one may be compressed; read it with `signedTextOf`. */
  text: z.string().max(MAX_RECORD_LENGTH),
  signature: signatureSchema,
  /** By job: the author's consent that the rule's node may run it. Empty if the text has them. */
  jobGrants: z.record(z.string().max(63), signatureSchema),
});
export type SignedRule = z.infer<typeof signedRuleSchema>;

const publishedRuleSchema = ruleRecordSchema.extend({
  /** Lets any node carry the signatures over to a new password. Omitted for a disabled rule. */
  signed: signedRuleSchema.optional(),
});
export type PublishedRule = z.infer<typeof publishedRuleSchema>;
export type PlacedRule = PublishedRule & { readonly node: NodeId; readonly alarm?: AlarmRecord | undefined };

/** In each node's own document, by name. It is only for listing and finding rules and their signatures: a node runs what is in its own file. */
export const rulesCollection = defineCollection({
  name: "rules",
  backup: { part: "rules" },
  schema: publishedRuleSchema,
});

const alarmRecordSchema = deviceAlarmSchema.extend({
  /** `unknown` is the warning that the alarm's condition cannot be checked. */
  kind: z.enum(["alarm", "unknown"]),
  /** That warning quotes the alarm's title, and so is longer. */
  title: z.string().max(200),
  /** The title with its placeholders filled in. It is used only in alerts. */
  sentTitle: z.string().max(120).optional(),
  text: z.string().max(1_000),
  /** The devices in the condition. */
  devices: z.array(deviceNameSchema).max(128),
  /** A digest of the condition that raised it. */
  condition: z.string().max(64),
  remindEverySeconds: z.number().optional(),
});
export type AlarmRecord = z.infer<typeof alarmRecordSchema>;

/** In each node's own document, by `alarmKey`: the raised alarms of its rules. */
export const alarmsCollection = defineCollection({
  name: "rule-alarms",
  backup: { omitted: "derived" },
  schema: alarmRecordSchema,
});

export function alarmKey({ kind, rule }: Pick<AlarmRecord, "kind" | "rule">): string {
  return `${rule}/${kind}`;
}

/** Names the nodes' reports on the edits that they have applied. */
export const REPORTS = { name: "rule-changes" };

export function publishedAt(
  { documents }: Pick<RulesContext, "documents">,
  node: NodeId,
  name: string,
): PublishedRule | undefined {
  return documents.node(node).collection(rulesCollection).get(name);
}

export function versionOf({ revision, spec }: Pick<PublishedRule, "revision" | "spec">): string {
  return spec.placement?.version ?? revision;
}

/**
 * Each member's copies of its rules. Those of a node that is down are shown as its withdrawals will leave them. Once it is
 * back they are shown as they are, so that a withdrawal which it has refused hides nothing.
 */
export function publishedRules({
  documents,
  nodes,
}: Pick<RulesContext, "documents" | "nodes">): PlacedRule[] {
  const withdrawals = documents.mesh.collection(withdrawalsCollection);
  return nodes.all().flatMap((node) =>
    documents
      .node(node)
      .collection(rulesCollection)
      .all()
      .flatMap((rule): PlacedRule[] => {
        const withdrawal = withdrawals.get(withdrawalKey({ node, name: rule.spec.name }));
        if (withdrawal?.version !== versionOf(rule) || nodes.isAlive(node)) {
          const key = alarmKey({ rule: rule.spec.name, kind: "alarm" });
          const alarm = rule.spec.alert && documents.node(node).collection(alarmsCollection).get(key);
          return [{ ...rule, node, ...(alarm && { alarm }) }];
        }
        if (withdrawal.action !== "disable") return [];
        return [{ ...rule, node, spec: { ...rule.spec, enabled: false }, signed: undefined }];
      }),
  );
}

/** The copies that make up one rule, the latest first. */
export type Copies = readonly [PlacedRule, ...PlacedRule[]];

export function isShared(copies: readonly PlacedRule[]): boolean {
  return copies.some(({ spec }) => spec.placement !== undefined);
}

export function latestFirst(copies: readonly PlacedRule[]): PlacedRule[] {
  return copies.toSorted(
    (one, other) => other.updatedAt.localeCompare(one.updatedAt) || one.node.localeCompare(other.node),
  );
}

/** Copies with the same name are one rule if any has a placement. Otherwise both sides of a split have used the name, and no signed change settles that. */
export function groupCopies(all: readonly PlacedRule[]): Copies[] {
  return [...Map.groupBy(all, ({ spec }) => spec.name).values()].flatMap((namesakes): Copies[] => {
    const [latest, ...others] = latestFirst(namesakes);
    if (latest !== undefined && isShared([latest, ...others])) return [[latest, ...others]];
    return namesakes.map((copy) => [copy]);
  });
}

/** Whether all nodes of a rule, and no others, have published its latest version. */
export function isComplete(copies: Copies): boolean {
  const [latest] = copies;
  return (
    copies.length === (latest.spec.placement?.shares.length ?? 1) &&
    copies.every((copy) => versionOf(copy) === versionOf(latest) && copy.spec.enabled === latest.spec.enabled)
  );
}

export type RuleStatus = Pick<Rule, "activity" | "lastFiredAt" | "problem" | "status">;

export function viewOf(rule: PlacedRule, meshZone: string | undefined, status: RuleStatus): Rule {
  const { alarm, author, node, spec, updatedAt } = rule;
  const nodes = spec.placement?.shares.map((share) => share.node);
  return {
    ...withoutPlacement(currentSpec(rule, meshZone)),
    ...shownFallback(spec),
    runsOn: nodes?.[0] ?? node,
    ...(nodes && { nodes }),
    author,
    updatedAt,
    ...status,
    ...(alarm && { alarm: { since: alarm.since } }),
  };
}

/** A program may save the `onStale` that it was shown, so the default appears as the closest value that is as safe. */
function shownFallback(spec: RuleSpec): Pick<Rule, "defaultOnStale" | "onStale"> {
  if (spec.onStale !== undefined) return { onStale: spec.onStale };
  const settings = spec.when === undefined ? [] : settingsOf(spec);
  const arePauses = settings.every(({ forSeconds, value }) => isOff(value) && forSeconds !== undefined);
  const onStale = settings.length > 0 && arePauses ? "keep" : "off";
  return { onStale, defaultOnStale: onStale };
}
