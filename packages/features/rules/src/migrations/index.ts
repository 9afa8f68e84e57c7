import type { FormerFile, ImportContext, MigrationContext } from "@pi-controller/feature/migration";
import { importOwnCopy } from "@pi-controller/feature/resources/migrations";
import { stateList, stateMap } from "@pi-controller/feature/state";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { appliedFormat } from "../change.ts";
import { ruleResource, ruleSpecSchema } from "../contract/index.ts";
import type { manifest } from "../manifest.ts";
import { RULES_LAYOUT, type StoredRule, storedRuleSchema } from "../node/rule-file.ts";
import { formerChanges } from "./changes.ts";
import { checkpointFields, withoutCheckpoint } from "./checkpoints.ts";
import { withoutOldDefault } from "./old-copies.ts";

const oldRuleSchema = storedRuleSchema.partial({ text: true }).extend(checkpointFields);
type OldRule = z.infer<typeof oldRuleSchema>;
const { onStale, remindEverySeconds } = ruleSpecSchema.shape;
const textSchema = z.object({ onStale, remindEverySeconds });

const changesFile: FormerFile = { name: "rule-changes.json" };
export const formerFiles = [changesFile];

export async function migrate(context: ImportContext & MigrationContext<typeof manifest>): Promise<void> {
  const changes = context.openFormer(changesFile, stateMap(z.unknown()));
  await changes.load();
  await importOwnCopy(context.ownEdits, ruleResource.kind, formerChanges, changes.values());
  await migrateRules(context);
}

/** Rewrites this node's rules. Their revisions stay, because the output guard's memos and pending changes refer to those. */
export async function migrateRules({ state }: MigrationContext<typeof manifest>): Promise<void> {
  const file = state.open("rules", stateList(z.unknown(), RULES_LAYOUT));
  await file.load();
  if (file.all().length === 0) return;
  const applied = state.open("appliedChanges", appliedFormat);
  await applied.load();
  // Release 0.4.0 brought templates, and a signed change with every save. Where that record is damaged, the stored meaning stays.
  const isOld = ({ spec, template }: OldRule): boolean =>
    template === undefined && !applied.wasDamaged && applied.get(spec.name) === undefined;
  const unreadable: unknown[] = [];
  const rules: StoredRule[] = [];
  for (const entry of file.all()) {
    const rule = oldRuleSchema.safeParse(entry).data;
    if (rule === undefined) unreadable.push(entry);
    else rules.push(translate(rule, isOld(rule)));
  }
  await file.replace([...unreadable, ...withoutNamesakes(rules)], { mustReachDisk: true });
}

/** @param isOld whether it was last saved before 0.4.0 */
function translate(rule: OldRule, isOld: boolean): StoredRule {
  // Releases before 0.2.0 stored no text, and signed the spec.
  const { text = JSON.stringify(rule.spec) } = rule;
  // Releases 0.3.0 and 0.4.0 stored an alarm's reminders only in the text, and 0.3.0 added an `onStale` that the text lacks.
  const signed = textSchema.safeParse(parseJson(text)).data;
  const spec = signed === undefined ? rule.spec : { ...withoutOldDefault(rule.spec), ...signed };
  return withoutCheckpoint({ ...rule, spec: isOld ? withoutOldDefault(spec) : spec, text });
}

/** After going back to 0.2.0, a user could reuse the name of a rule that the node could not read. The newer rule wins, but not against a block. */
function withoutNamesakes(rules: readonly StoredRule[]): StoredRule[] {
  return [...Map.groupBy(rules, ({ spec }) => spec.name).values()].flatMap(
    (namesakes) =>
      namesakes.find(({ spec }) => spec.enabled && spec.block !== undefined) ?? namesakes.slice(-1),
  );
}
