// What a signed change of a rule means. Its schema is in `published.ts`, which every peer loads.
import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { type Access, type NodeId, parseJson } from "@pi-controller/schema";
import { blocksOf, type RuleSpec } from "../contract/index.ts";
import type { Submission } from "../messages.ts";
import { withOnStale } from "../migrations/old-copies.ts";
import { type Change, type PlacedSpec, placedSpecSchema, withoutPlacement } from "../published.ts";

const YEAR_MS = 365 * 86_400_000;

/**
 * By precedence between concurrent edits. `leadMs` is added to the time, and beats a clock that is a year fast. `step` is added to
 * the previous version, which may have had a lead itself, and beats that many edits of a lower rank.
 */
const RANKS = {
  blocks: { leadMs: 4 * YEAR_MS, step: 1_000_000 },
  stops: { leadMs: 2 * YEAR_MS, step: 1_000 },
  other: { leadMs: 0, step: 0 },
} as const;
export type Rank = keyof typeof RANKS;

/** No genuine version is further ahead of the time than this. */
export const MAX_LEAD_MS = RANKS.blocks.leadMs + 2 * YEAR_MS;

const digests = new WeakMap<object, string>();
const specs = new WeakMap<object, PlacedSpec | undefined>();

/** The rule that a change asks for. Undefined if it has no text, or one that this release cannot read. */
export function specOfChange({
  name,
  rule,
}: {
  readonly name: string;
  readonly rule?: { readonly text: string } | undefined;
}): PlacedSpec | undefined {
  if (rule === undefined) return undefined;
  if (!specs.has(rule)) specs.set(rule, placedSpecSchema.safeParse(parseJson(rule.text)).data);
  const spec = specs.get(rule);
  return spec?.name === name ? spec : undefined;
}

/** The nodes that are to have a change's text, beginning with its lead. */
export function targetsOf({ rule }: Pick<Change, "rule">): readonly NodeId[] {
  return rule?.nodes ?? [];
}

/** Undefined unless the node is one of the targets. Only the lead gets the grants. */
export function submissionFor(change: Pick<Change, "name" | "rule">, node: NodeId): Submission | undefined {
  if (change.rule === undefined || !targetsOf(change).includes(node)) return undefined;
  const { jobGrants, nodes, ...signed } = change.rule;
  return { ...signed, name: change.name, node, jobGrants: node === nodes[0] ? jobGrants : {} };
}

/** What a node is to have once it has applied a change. @param held what it has now */
export function wantedAt(
  change: Pick<Change, "action" | "name" | "rule">,
  node: NodeId,
  held: PlacedSpec | undefined,
): PlacedSpec | undefined {
  if (change.rule !== undefined) return targetsOf(change).includes(node) ? specOfChange(change) : undefined;
  if (change.action === "delete") return undefined;
  return held && change.action === "disable" ? { ...held, enabled: false } : held;
}

export function digestOfChange(change: Omit<Change, "signature">): string {
  const digest =
    digests.get(change) ??
    hash("sha256", `rule-change\n${canonicalJson({ ...change, signature: undefined })}`);
  digests.set(change, digest);
  return digest;
}

export function digestOfSpec(spec: RuleSpec): string {
  return hash("sha256", canonicalJson(spec)).slice(0, 32);
}

/** Like `digestOfSpec`, but the same for all copies of a rule. Null stands for no rule. */
export function fingerprintOf(spec: RuleSpec | undefined): string | null {
  return spec === undefined ? null : digestOfSpec(withOnStale(spec));
}

/** See `Change.textEdit`. @param base the change that it replaces */
export function textEditOf(
  change: Pick<Change, "name" | "rule">,
  base: Change | undefined,
): Pick<Change, "textEdit"> {
  if (base?.lineage === undefined || !haveSameText(change, base)) return {};
  return { textEdit: base.textEdit ?? { version: base.version, lineage: base.lineage } };
}

/** Whether both changes have a text, and these differ at most in `enabled` and their placement. */
export function haveSameText(one: Pick<Change, "name" | "rule">, other: Change): boolean {
  const [first, second] = [one, other]
    .map(specOfChange)
    .map((spec) => spec && digestOfSpec({ ...withoutPlacement(spec), enabled: true }));
  return first !== undefined && first === second;
}

/** The rule's nodes also check the signer's rights with `demandEffects`. */
export function rightToMake({ action, name }: Pick<Change, "action" | "name">): Access {
  if (action === "create") return { verb: "create", resource: "rules" };
  return { verb: action === "delete" ? "delete" : "update", resource: "rules", name };
}

export function blockedOutputsOf(spec: RuleSpec | undefined): string[] {
  return spec?.enabled === true ? blocksOf(spec).map(({ device }) => device) : [];
}

/** @param before the versions that it replaces */
export function rankOf(change: Pick<Change, "action" | "name" | "rule">, before: readonly RuleSpec[]): Rank {
  const after = specOfChange(change);
  const hadBlock = before.some((spec) => blockedOutputsOf(spec).length > 0);
  if (change.action === "keep") return hadBlock ? "blocks" : "other";
  if (blockedOutputsOf(after).length > 0) return "blocks";
  return after?.enabled === true || hadBlock ? "other" : "stops";
}

/** @param next the lowest version that replaces the present one */
export function versionFor(rank: Rank, next: number, nowMs: number): number {
  const { leadMs, step } = RANKS[rank];
  return Math.max(next + step, Math.floor(nowMs) + leadMs);
}

export function describeChange({ action, name }: Pick<Change, "action" | "name">): string {
  if (action === "create" || action === "update") return `Rule ${name}`;
  if (action === "keep") return `Cancellation of a change of the rule ${name}`;
  return `${action === "delete" ? "Deletion" : "Disabling"} of the rule ${name}`;
}
