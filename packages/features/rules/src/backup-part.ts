import { isDeepStrictEqual } from "node:util";
import {
  type BackupPart,
  type Difference,
  isBeingReplaced,
  type PartRestoreRequest,
} from "@pi-controller/feature/backup";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  type BlockEntry,
  blocksOf,
  createRule,
  devicesOf,
  isOff,
  isPowerAction,
  type Keep,
  mapTriggers,
  needsPassword,
  powerActionsOf,
  type RuleSpec,
  ruleInTimeZone,
  ruleSpecSchema,
  timeZoneOfRule,
  triggersOf,
  updateRule,
} from "./contract/index.ts";
import { asMigrated, fromOldBackup } from "./migrations/old-copies.ts";
import type { RulesContext } from "./ports.ts";
import {
  type Copies,
  currentSpec,
  groupCopies,
  isComplete,
  type PlacedRule,
  type PublishedRule,
  publishedRules,
  rulesCollection,
  withoutPlacement,
} from "./published.ts";
import type { VerifierComponents } from "./verified-spec.ts";

const savedSchema = z.object({
  rules: z.array(ruleSpecSchema),
  /** The names of the nodes that rules refer to, by id. */
  nodeNames: z.record(nodeIdSchema, z.string()),
  /** The names of the enabled rules that were suspended, or that any member could have made up. A restore signs rules, so it disables these, except for blocks. */
  unverified: z.array(z.string()).optional(),
  /** The names of the rules that follow the mesh's time zone, instead of naming one. */
  following: z.array(z.string()).optional(),
});
type Saved = z.infer<typeof savedSchema>;

type Components = Pick<RulesContext, "documents" | "timeZone"> & VerifierComponents;

interface Changes {
  /** The nodes' copies as pending changes will leave them. */
  intended(): readonly PlacedRule[];
  /** Whether the store has an edit of the rule. */
  has(name: string): boolean;
}

/** How a rule comes back. */
interface Restored {
  readonly caveat: string;
  readonly restored: RuleSpec;
}

const UNVERIFIED =
  ", disabled because it was suspended or its signature could not be verified: review it, then enable it";
const UNCONFIRMED = ", disabled because it restarts or shuts down nodes: enable it with your password";
const STILL_BLOCKING =
  ", enabled because it is a block, although it was suspended or its signature could not be verified: review it";

/** There is no `restore`, because a rule needs the signature of a user who is logged in. */
export function rulesBackupPart(context: Components, changes?: Changes): BackupPart<Saved> {
  const intended = () => changes?.intended() ?? publishedRules(context);
  const current = () => groupCopies(intended());
  return {
    name: "rules",
    description: "Rules and thermostats",
    stepTitle: "Restore rule",
    signedKind: "rule",
    signedChangeKind: "rule-change",
    schema: savedSchema.overwrite(fromOldBackup),

    async save() {
      const saved = await savedOf(context, current(), changes);
      return saved.rules.length === 0 ? undefined : saved;
    },

    async ofNode({ id }, earlier) {
      const all = current();
      const own = all.filter((copies) => copies.some((copy) => involves(copy, id)));
      const { following = [], nodeNames, rules, unverified = [] } = await savedOf(context, own, changes);
      const isGone = (name: string): boolean => !all.some(([{ spec }]) => spec.name === name);
      return {
        nodeNames,
        rules: [...rules, ...(earlier?.rules ?? []).filter(({ name }) => isGone(name))],
        unverified: [...unverified, ...(earlier?.unverified ?? []).filter(isGone)],
        following: [...following, ...(earlier?.following ?? []).filter(isGone)],
      };
    },

    fromNewerCopy: (copy) => ({
      rules: copy.all(rulesCollection).map((rule) => specToSave(context, rule)),
      nodeNames: {},
      following: [],
    }),

    compare({ following = [], nodeNames, rules, unverified = [] }, request) {
      const { calls, password, successorOf, suspects = [] } = request;
      const call = { ...request.context, isCarriedOver: true } as const;
      const staying = intended().filter(({ node }) => !isBeingReplaced(node, { successorOf }));
      const existing = new Map(groupCopies(staying).map((copies) => [copies[0].spec.name, copies]));
      const differences = inRestoringOrder(rules).flatMap((saved): Difference[] => {
        const spec = withNodes(saved, (node) => successorOf(node, nodeNames[node]) ?? node);
        const now = existing.get(spec.name);
        const isUnverified = unverified.includes(spec.name) || suspects.includes(spec.name);
        const { caveat, restored } = isUnverified ? distrusted(spec, request) : trusted(spec, request);
        const confirmation = needsPassword(restored) && password !== undefined && { password };
        const present = now !== undefined && isComplete(now) ? specToSave(context, now[0]) : undefined;
        if (isDeepStrictEqual(present, spec) || isDeepStrictEqual(present, restored)) return [];
        const change = now === undefined ? "Create the rule" : "Replace the rule with the saved one";
        const followsZone = following.includes(spec.name) && timeZoneOfRule(spec) === context.timeZone();
        const created = followsZone ? ruleInTimeZone(restored, undefined) : restored;
        return [
          {
            name: spec.name,
            change: change + caveat,
            ...(caveat !== "" && { caveat }),
            apply: () =>
              now === undefined
                ? calls.call(createRule, { ...created, ...confirmation }, call)
                : calls.call(updateRule, { ...restored, ...confirmation }, call),
          },
        ];
      });
      return { names: rules.map(({ name }) => name), differences };
    },
  };
}

/** A recovery asks for the password when a step needs it, but a partial restore cannot. */
function trusted(spec: RuleSpec, { occasion, password }: PartRestoreRequest): Restored {
  return needsPassword(spec) && occasion === undefined && password === undefined
    ? { caveat: UNCONFIRMED, restored: { ...spec, enabled: false } }
    : { caveat: "", restored: spec };
}

/**
 * A suspended rule goes on blocking, but a disabled one does not, and a recovery switches outputs on. So a block that can only hold
 * outputs off stays enabled. The exception is a stolen node's replacement: the thief may have written it, and the outputs begin off.
 */
function distrusted(spec: RuleSpec, { occasion, stolen }: PartRestoreRequest): Restored {
  const restored = { ...spec, enabled: false };
  const blocks = spec.enabled ? blocksOf(spec) : [];
  if (blocks.length === 0) return { caveat: UNVERIFIED, restored };
  const isFromStolenNode = stolen === true && occasion === "replacement";
  if (blocks.every(holdsOff) && !isFromStolenNode) return onlyHoldingOff(spec);
  const outputs = blocks.map(({ device }) => device).join(", ");
  return { caveat: `${UNVERIFIED}. Until then it does not block ${outputs}`, restored };
}

function holdsOff({ value = "off" }: BlockEntry | Keep): boolean {
  return isOff(value);
}

/** Leaves out what a block also keeps switched on. */
function onlyHoldingOff({ keep = [], ...spec }: RuleSpec): Restored {
  const kept = keep.filter(holdsOff);
  const dropped = keep.filter((entry) => !holdsOff(entry)).map(({ device }) => device);
  if (keep.length === 0) return { caveat: STILL_BLOCKING, restored: spec };
  return {
    caveat: STILL_BLOCKING + (dropped.length > 0 ? `. It no longer sets ${dropped.join(", ")}` : ""),
    restored: { ...spec, ...(kept.length === 0 ? { onStale: "off" } : { keep: kept }) },
  };
}

/** Puts each sequence before the rules and sequences that use it. */
function inRestoringOrder(rules: readonly RuleSpec[]): RuleSpec[] {
  const sequences = new Map(rules.filter(({ kind }) => kind === "sequence").map((rule) => [rule.name, rule]));
  const seen = new Set<RuleSpec>();
  const withUsed = (rule: RuleSpec | undefined): RuleSpec[] => {
    if (rule === undefined || seen.has(rule)) return [];
    seen.add(rule);
    return [...devicesOf(rule).flatMap((name) => withUsed(sequences.get(name))), rule];
  };
  return rules.flatMap(withUsed);
}

function specToSave({ timeZone }: Components, rule: PublishedRule): RuleSpec {
  return withoutPlacement(currentSpec(rule, timeZone()));
}

async function savedOf(context: Components, all: readonly Copies[], changes?: Changes): Promise<Saved> {
  const rules: RuleSpec[] = [];
  const unverified: string[] = [];
  for (const [latest] of all) {
    // Its template makes it again. A block is saved nevertheless, because its output comes back first.
    if (latest.template !== undefined && latest.spec.enabled && blocksOf(latest.spec).length === 0) continue;
    const { verifiedSpec } = await import("./verified-spec.ts");
    const spec = latest.spec.enabled ? await verifiedSpec(context, latest) : latest.spec;
    if (spec === undefined || (spec.enabled && latest.isSuspended)) unverified.push(latest.spec.name);
    const hasChange = changes?.has(latest.spec.name) === true;
    rules.push(
      specToSave(context, { ...latest, spec: asMigrated(spec ?? latest.spec, latest.spec, hasChange) }),
    );
  }
  const ids = rules.flatMap((rule) => [rule.node, ...namedNodesOf(rule)]);
  const nodeNames = Object.fromEntries(
    ids.filter((id) => id !== undefined).map((id) => [id, context.nodes.nameOf(id)]),
  );
  const following = all.filter(([latest]) => latest.followsZone === true).map(([{ spec }]) => spec.name);
  return { rules, nodeNames, unverified, following };
}

function namedNodesOf(spec: RuleSpec): NodeId[] {
  return [
    ...triggersOf(spec).flatMap((when) => (when.type === "event" ? (when.node ?? []) : [])),
    ...powerActionsOf(spec).flatMap(({ nodes = [] }) => nodes),
  ];
}

function involves({ node, spec }: PlacedRule, id: NodeId): boolean {
  const shares = spec.placement?.shares ?? [];
  return [node, ...namedNodesOf(spec), ...shares.map((share) => share.node)].includes(id);
}

function withNodes(spec: RuleSpec, map: (node: NodeId) => NodeId): RuleSpec {
  return {
    ...mapTriggers(spec, (when) =>
      when.type === "event" && when.node !== undefined ? { ...when, node: map(when.node) } : when,
    ),
    ...(spec.actions && {
      actions: spec.actions.map((action) =>
        isPowerAction(action) && action.nodes ? { ...action, nodes: action.nodes.map(map) } : action,
      ),
    }),
    ...(spec.node !== undefined && { node: map(spec.node) }),
  };
}
