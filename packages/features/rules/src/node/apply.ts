// How a node applies the edits of rules, in an order that never leaves an output without its block.

import type { Attempt, Due, OnNodes, Wanted } from "@pi-controller/feature/resources";
import { hasSeenApplied } from "@pi-controller/feature/resources";
import { demand } from "@pi-controller/procedures";
import { MAX_GROUP_SIZE } from "@pi-controller/runtime/group-commit";
import { MeshError, type NodeId } from "@pi-controller/schema";
import {
  blockedOutputsOf,
  type Change,
  changeOf,
  fingerprintOf,
  rightToMake,
  specOfChange,
  submissionFor,
  targetsOf,
  wantedAt,
} from "../change.ts";
import { outputsOf, type RuleEdit } from "../contract/index.ts";
import { wasSavedBeforehand, wasSentDirectly } from "../migrations/older-nodes.ts";
import type { RulesComponents } from "../ports.ts";
import { type PlacedSpec, publishedAt } from "../published.ts";
import { shareOf } from "../shares.ts";
import type { LocalRules } from "./local-rules.ts";

type DueRule = Due<RuleEdit>;

interface Components extends RulesComponents {
  readonly rules: Pick<LocalRules, "delete" | "disable" | "held" | "replace">;
  readonly onNodes: Pick<OnNodes<RuleEdit>, "statusAt">;
}

/** Blocks come first. The edits of a group share a write, so one that may set an output or end a block never joins that of a block. */
export function inSafeOrder(due: readonly DueRule[], self: NodeId): DueRule[][] {
  const hasBlock = (each: DueRule) => blocksAnything(changeOf(each));
  const onlyAddsBlock = (each: DueRule): boolean => {
    const change = changeOf(each);
    const mayReplace = self in change.replaces || typeof each.applied?.result === "string";
    return blocksAnything(change) && !mayReplace && outputsSetBy(change, self).length === 0;
  };
  // An edit that has a block can end another one, which a new rule may be taking over.
  const urgencyOf = (each: DueRule) => Number(hasBlock(each)) + Number(onlyAddsBlock(each));
  const rest = due.toSorted((one, other) => urgencyOf(other) - urgencyOf(one));
  const groups: DueRule[][] = [];
  while (rest.length > 0) {
    const next = rest.slice(0, MAX_GROUP_SIZE);
    const end = next.some(hasBlock) ? next.findIndex((each, index) => index > 0 && !onlyAddsBlock(each)) : -1;
    groups.push(rest.splice(0, end === -1 ? next.length : end));
  }
  return groups;
}

/** See `NodeBehaviour.apply`. */
export async function applyEdit(
  components: Components,
  due: DueRule,
  { failed, noteResult }: Attempt<RuleEdit>,
): Promise<string | null | undefined> {
  const { nodes, rules } = components;
  const change = changeOf(due);
  const { name } = change;
  if (change.rule !== undefined && specOfChange(change) === undefined)
    throw new MeshError("UNIMPLEMENTED", "It cannot read this rule: upgrade it first");
  if (needsChange(components, due)) {
    const ended = endedBlocks(change, nodes.self, rules.held(name)?.spec);
    const others = failed.filter(({ id }) => id !== name);
    requireBlocks(others, ended, "It keeps blocking");
    requireBlocks(others, outputsSetBy(change, nodes.self), "It does not let this version set");
    if (ended.length > 0 && isBlockOnItsWay(components, due)) return undefined;
    if (ended.some((output) => isStillHere(components, change, output))) return undefined;
    await carryOut(components, due, noteResult);
  }
  return fingerprintOf(rules.held(name)?.spec);
}

/** @throws MeshError FAILED_PRECONDITION if the edit would undo something that its author has not seen */
function needsChange(components: Components, due: DueRule): boolean {
  const { self } = components.nodes;
  const { applied, edit } = due;
  const change = changeOf(due);
  const stored = components.rules.held(change.name);
  const held = stored?.spec;
  // A file that has lost the rule leaves the published copy.
  const revision = (stored ?? publishedAt(components, self, change.name))?.revision;
  const wanted = wantedAt(change, self, held);
  if (wasSavedBeforehand(change, self) || (wanted === undefined && revision === undefined)) return false;
  const isSame = held !== undefined && fingerprintOf(held) === fingerprintOf(wanted);
  if (isSame && change.isCancellation === true) return false;
  if (change.replaces[self] === revision) return true;
  if (fingerprintOf(held) !== (applied?.result ?? null)) {
    // The file was changed without an edit, or just before a crash.
    if (isSame || wasSentDirectly(change, self)) return false;
    throw new MeshError("FAILED_PRECONDITION", "The rule was changed on its node in the meantime");
  }
  if (!hasSeenApplied({ applied, edit }) && endedBlocks(change, self, held).length > 0)
    throw new MeshError("FAILED_PRECONDITION", "That would end a block which its author had not seen");
  return true;
}

async function carryOut(
  components: Components,
  due: DueRule,
  noteResult: Attempt<RuleEdit>["noteResult"],
): Promise<void> {
  const { evidence, nodes, rules } = components;
  const { edit, stamp } = due;
  const change = changeOf(due);
  const { action, isRenewal, name } = change;
  const requester = await evidence.verifyIntent(edit.signature, edit.digest, { isLasting: true });
  const signer = { requester };
  const stored = rules.held(name);
  demand(requester, rightToMake(change));
  if (action === "create" && stored !== undefined) demand(requester, rightToMake({ action: "update", name }));
  const submission = submissionFor(change, nodes.self);
  if (submission === undefined && (action === "delete" || change.rule !== undefined))
    return rules.delete(name, signer);
  // A later edit turns a pending disabling into an update.
  const isSavedAsDisabled = stored?.spec.enabled === true && specOfChange(change)?.enabled === false;
  if (isSavedAsDisabled || (action === "disable" && stored !== undefined)) {
    // This comes first and alone, so that it works even if the node would refuse the text.
    await rules.disable(name, signer);
    const result = fingerprintOf(rules.held(name)?.spec);
    if (action === "disable" && result === fingerprintOf(specOfChange(change))) return;
    await noteResult(result);
  }
  if (submission === undefined) return;
  const replaces = rules.held(name)?.revision ?? null;
  await rules.replace({ ...submission, replaces, isRenewal }, signer, stamp.digest);
}

/** The outputs of this node that the rule blocks now, and would no longer block. */
function endedBlocks(change: Change, self: NodeId, held: PlacedSpec | undefined): string[] {
  const blockedHere = (spec: PlacedSpec | undefined) => blockedOutputsOf(spec && shareOf(spec, self));
  const after = blockedHere(wantedAt(change, self, held));
  return blockedHere(held).filter((output) => !after.includes(output));
}

function outputsSetBy(change: Change, self: NodeId): string[] {
  const spec = specOfChange(change);
  if (spec?.enabled !== true || !targetsOf(change).includes(self)) return [];
  const share = shareOf(spec, self);
  return outputsOf(share).filter((output) => !blockedOutputsOf(share).includes(output));
}

/** @throws MeshError if one of the failed rules was to block one of these outputs */
function requireBlocks(
  failed: readonly Wanted<RuleEdit>[],
  outputs: readonly string[],
  consequence: string,
): void {
  for (const change of failed.map(changeOf)) {
    const output = blockedOutputsOf(specOfChange(change)).find((each) => outputs.includes(each));
    if (output !== undefined)
      throw new MeshError(
        "FAILED_PRECONDITION",
        `${consequence} ${output} until it can run the rule ${change.name}`,
      );
  }
}

/** An output that has moved or was deleted keeps its block here until it is gone, even if its move is then taken back. */
function isStillHere({ devices, isLeaving, nodes }: Components, change: Change, output: string): boolean {
  const isBlockedElsewhere = blockedOutputsOf(specOfChange(change)).includes(output);
  return isLeaving?.(output) === true || (isBlockedElsewhere && devices.get(output)?.node === nodes.self);
}

/** Whether a blocking rule moves away from this node, and has not arrived on all its new ones. */
function isBlockOnItsWay({ nodes, onNodes }: Components, due: DueRule): boolean {
  const change = changeOf(due);
  const targets = targetsOf(change).filter((node) => nodes.all().includes(node));
  if (targets.includes(nodes.self) || !blocksAnything(change)) return false;
  return targets.some((node) => onNodes.statusAt(node, due).state !== "applied");
}

function blocksAnything(change: Change): boolean {
  return blockedOutputsOf(specOfChange(change)).length > 0;
}
