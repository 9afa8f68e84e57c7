// Takes the rules that a damaged file has lost from the node's document.
import { stagesOf } from "../engine/sequence-stages.ts";
import type { RulesComponents } from "../ports.ts";
import { rulesCollection } from "../published.ts";
import { signedSpec, type VerifierComponents } from "../verified-spec.ts";
import type { RuleFile, StoredRule } from "./rule-file.ts";

type Components = Pick<RulesComponents, "documents" | "logger"> & VerifierComponents;

/**
 * Any member can write to that document, so only a rule with a valid signature is taken. A rule that waits between its actions
 * is not taken either: its progress is lost, so it would never switch off what it has switched on. Those stay `LostRules`.
 * Never rejects: the rules' own start reports an unreadable file.
 */
export async function repairRules(components: Components, file: RuleFile): Promise<void> {
  const { documents, logger, nodes } = components;
  await file.load().catch(() => undefined);
  if (!file.wasDamaged) return;
  try {
    const lost: StoredRule[] = [];
    for (const copy of documents.own.collection(rulesCollection).all()) {
      const { author, followsZone, revision, signed, spec: published, updatedAt } = copy;
      if (signed === undefined || !published.enabled) continue;
      if (file.all().some(({ spec }) => spec.name === published.name)) continue;
      const spec = await signedSpec(components, { ...copy, node: nodes.self });
      if (spec !== undefined && stagesOf(spec.actions ?? []).length === 1)
        lost.push({ ...signed, author, followsZone, revision, spec, updatedAt });
    }
    if (lost.length > 0) await file.update((intact) => [...intact, ...lost]);
  } catch (error) {
    logger.warn({ error }, "Could not take the damaged rules from the mesh's copy");
  }
}
