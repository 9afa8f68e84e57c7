import { createRule, type Rule, type RuleInput, updateRule } from "@pi-controller/rules/contract";
import { savePending } from "@pi-controller/schema/save-pending";
import { useClient } from "../context.ts";
import { CONFIRMED } from "../forms/form.tsx";
import { useRevisedSave } from "../forms/revision.tsx";

/** Saves a form's rule, even if one of its nodes is down. @param revision the one that the form was opened with */
export function useSaveRule(
  isNew: boolean,
  revision: string | null,
): (rule: RuleInput & { readonly password?: string }) => Promise<Rule> {
  const client = useClient();
  const revised = useRevisedSave(revision);
  return (rule) =>
    revised((options) =>
      savePending((field) =>
        client.call(
          isNew ? createRule : updateRule,
          { ...rule, ...field },
          rule.password === undefined ? options : { ...options, ...CONFIRMED },
        ),
      ),
    );
}
