// Takes the rules that a damaged file has lost from the node's document.
import type { State } from "@pi-controller/feature/state";
import { appliedFormat, fingerprintOf } from "../change.ts";
import { stagesOf } from "../engine/sequence-stages.ts";
import { asMigrated } from "../migrations/old-copies.ts";
import type { RulesComponents } from "../ports.ts";
import { type PublishedRule, rulesCollection } from "../published.ts";
import { claimOf, signedTextOf } from "../signature.ts";
import type { VerifierComponents } from "../verified-spec.ts";
import type { RuleFile, StoredRule } from "./rule-file.ts";

type Components = Pick<RulesComponents, "documents" | "logger"> &
  VerifierComponents & { readonly state: Pick<State<"appliedChanges" | "rules">, "damageKeys" | "open"> };

const STILL_SUSPENDED =
  "It was suspended before its node's file of rules was damaged. Check it, and enable it to resume";

/**
 * Any member can write to that document, so a rule is taken only with a valid signature, and only in the version that this node
 * has applied last. A rule that waits between its actions is not taken: its progress is lost, so it would never switch off what
 * it has switched on. The rules that are not taken stay `LostRules`.
 * Never rejects: the rules' own start reports an unreadable file.
 */
export async function repairRules(components: Components, file: RuleFile): Promise<void> {
  const { documents, logger, state } = components;
  await file.load().catch(() => undefined);
  // A migration sets damage aside before this run opens the file.
  if (!file.wasDamaged && state.damageKeys("rules").length === 0) return;
  try {
    const applied = state.open("appliedChanges", appliedFormat);
    await applied.load();
    const lost: StoredRule[] = [];
    for (const copy of documents.own.collection(rulesCollection).all()) {
      const { name } = copy.spec;
      if ([...file.all(), ...lost].some(({ spec }) => spec.name === name)) continue;
      const rule = await verified(components, copy);
      if (rule === undefined || stagesOf(rule.spec.actions ?? []).length > 1) continue;
      // Without a record of an applied change, a rule is restored only if the damage is new: the user may have deleted it since.
      const last = applied.get(name);
      if (last === undefined ? file.wasDamaged : last.result === fingerprintOf(rule.spec))
        lost.push({ ...rule, spec: asMigrated(rule.spec, copy.spec, last !== undefined) });
    }
    if (lost.length > 0) await file.update((intact) => [...intact, ...lost]);
  } catch (error) {
    logger.warn({ error }, "Could not take the damaged rules from the mesh's copy");
  }
}

/** It is not enough that the text was once accepted: the rule runs with the rights of whoever the stored signature names. */
async function verified(
  { nodes, rights, signatures }: Components,
  copy: PublishedRule,
): Promise<StoredRule | undefined> {
  const signed = signedTextOf({ ...copy, node: nodes.self });
  if (signed === undefined || !copy.spec.enabled) return undefined;
  const { jobGrants, signature, spec, text } = signed;
  const problem = await signatures.problemOf(claimOf(signed, rights));
  if (problem !== undefined) return undefined;
  const { author, followsZone, isSuspended, revision, updatedAt } = copy;
  const rule = { text, signature, jobGrants, author, followsZone, revision, spec, updatedAt };
  return isSuspended ? { ...rule, isSuspended, suspension: STILL_SUSPENDED } : rule;
}
