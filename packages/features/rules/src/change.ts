// What an edit of a rule means. Its schema is in `contract/resource.ts`.
import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { appliedSchema, isUnreadable, type Wanted } from "@pi-controller/feature/resources";
import { stateMap } from "@pi-controller/feature/state";
import type { Access, NodeId } from "@pi-controller/schema";
import { blocksOf, type RuleEdit, type RuleSpec } from "./contract/index.ts";
import type { Proposal, Submission } from "./messages.ts";
import { withOnStale } from "./migrations/old-copies.ts";
import { olderNodesOf } from "./migrations/older-nodes.ts";
import { signedTextIn } from "./migrations/text-signatures.ts";
import { type PlacedRule, type PlacedSpec, placedSpecSchema, type SignedRule } from "./published.ts";

/** An edit's content, or a deletion. */
export type Request = Omit<RuleEdit, "action"> & { readonly action: RuleEdit["action"] | "delete" };

/** A stored edit. */
export interface Change extends Request {
  /** The revision of each published copy that the author has seen, by node. */
  readonly replaces: Readonly<Record<NodeId, string>>;
  readonly author: string;
  readonly savedAt: string;
  readonly olderNodes: readonly NodeId[] | undefined;
  /** The signed edit, which the rule's nodes store as proof of its author. */
  readonly signed: SignedRule | undefined;
}

/** What a cancellation goes back to, with one of its nodes. */
export type EarlierText = Pick<PlacedRule, "followsZone" | "node" | "spec">;

/** A node's `result` is the `fingerprintOf` the rule in its file. */
export const appliedFormat = stateMap(appliedSchema);

const specs = new WeakMap<object, PlacedSpec | undefined>();

export function requestOf(name: string, spec: RuleEdit | undefined): Request {
  return spec ?? { name, action: "delete" };
}

/** Rules cannot be renamed, so a rule's id is its name. */
export function changeOf(wanted: Wanted<RuleEdit>): Change {
  const { edit, id, spec } = wanted;
  const { record } = edit;
  return {
    // An update without a text leaves each node with what it has.
    ...requestOf(id, isUnreadable(wanted) ? { name: id, action: "update" } : spec),
    replaces: edit.holders ?? {},
    author: edit.changedBy,
    savedAt: edit.changedAt,
    olderNodes: olderNodesOf(edit),
    signed: "former" in record ? signedTextIn(record.former) : { ...record, jobGrants: {} },
  };
}

/** The rule that a change asks for. Undefined if it has no text, or one that this release cannot read. */
export function specOfChange({ name, rule }: Pick<Request, "name" | "rule">): PlacedSpec | undefined {
  if (rule === undefined) return undefined;
  if (!specs.has(rule)) specs.set(rule, placedSpecSchema.safeParse(rule.body).data);
  const spec = specs.get(rule);
  return spec?.name === name ? spec : undefined;
}

/** The nodes that are to have a change's text, beginning with its lead. */
export function targetsOf({ rule }: Pick<Request, "rule">): readonly NodeId[] {
  return rule?.nodes ?? [];
}

/** The unsigned rule that a node checks before a save. Undefined if the rule is not to run on that node. */
export function proposalFor(
  { name, rule }: Pick<Request, "name" | "rule">,
  node: NodeId,
): Proposal | undefined {
  return rule?.nodes.includes(node) === true ? { name, node, text: JSON.stringify(rule.body) } : undefined;
}

/** Undefined unless the node is one of the targets. */
export function submissionFor({ name, rule, signed }: Change, node: NodeId): Submission | undefined {
  if (signed === undefined || rule?.nodes.includes(node) !== true) return undefined;
  return { ...signed, name, node, followsZone: rule.followsZone };
}

/** What a node is to have once it has applied a change. @param held what it has now */
export function wantedAt(
  change: Request,
  node: NodeId,
  held: PlacedSpec | undefined,
): PlacedSpec | undefined {
  if (change.rule !== undefined) return targetsOf(change).includes(node) ? specOfChange(change) : undefined;
  if (change.action === "delete") return undefined;
  return held && change.action === "disable" ? { ...held, enabled: false } : held;
}

export function digestOfSpec(spec: RuleSpec): string {
  return hash("sha256", canonicalJson(spec)).slice(0, 32);
}

/** Like `digestOfSpec`, but the same for all copies of a rule. Null stands for no rule. */
export function fingerprintOf(spec: RuleSpec | undefined): string | null {
  return spec === undefined ? null : digestOfSpec(withOnStale(spec));
}

/** The rule's nodes also check the signer's rights with `demandEffects`. */
export function rightToMake({ action, name }: Pick<Request, "action" | "name">): Access {
  if (action === "create") return { verb: "create", resource: "rules" };
  return { verb: action === "delete" ? "delete" : "update", resource: "rules", name };
}

export function blockedOutputsOf(spec: RuleSpec | undefined): string[] {
  return spec?.enabled === true ? blocksOf(spec).map(({ device }) => device) : [];
}

/** Between concurrent edits, a block wins, and then a stop that ends no block. @param before the versions that it replaces */
export function cautionOf(change: Request, before: readonly RuleSpec[]): boolean | "protects" {
  const after = specOfChange(change);
  const hadBlock = before.some((spec) => blockedOutputsOf(spec).length > 0);
  if (change.action === "keep") return hadBlock && "protects";
  if (blockedOutputsOf(after).length > 0) return "protects";
  return after?.enabled !== true && !hadBlock;
}

export function describeChange({ action, name }: RuleEdit): string {
  if (action === "keep") return `Cancellation of a change of the rule ${name}`;
  return action === "disable" ? `Disabling of the rule ${name}` : `Rule ${name}`;
}
