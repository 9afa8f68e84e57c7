// The traces of release 0.2.0 in the file of rules.
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { type RuleSpec, ruleSpecSchema } from "../contract/index.ts";

interface Stored {
  readonly spec: RuleSpec;
  readonly text?: string | undefined;
}

const remindersSchema = z.object({ remindEverySeconds: ruleSpecSchema.shape.remindEverySeconds });

/** The file has reminders only in the signed text, because 0.2.0 would not run an alarm with that field. */
export function withoutReminders(rule: Stored): Stored {
  const { remindEverySeconds: _seconds, ...spec } = rule.spec;
  return { ...rule, spec };
}

export function withReminders<Rule extends Stored>(rule: Rule): Rule {
  return { ...rule, spec: { ...rule.spec, ...remindersSchema.safeParse(parseJson(rule.text ?? "{}")).data } };
}

/** After going back, a user can reuse the name of a rule that the node cannot read. The newer rule wins, but not against a block. */
export function withoutNamesakes<Rule extends Stored>(rules: readonly Rule[]): Rule[] {
  return [...Map.groupBy(rules, ({ spec }) => spec.name).values()].flatMap(
    (namesakes) =>
      namesakes.find(({ spec }) => spec.enabled && spec.block !== undefined) ?? namesakes.slice(-1),
  );
}
