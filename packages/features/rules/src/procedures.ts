import { type CallContext, type Implementation, implement, withDryRun } from "@pi-controller/procedures";
import * as contract from "./contract/index.ts";
import type { Answers, Editor } from "./editor.ts";
import * as messages from "./messages.ts";
import type { LocalRules } from "./node/local-rules.ts";
import type { Registry } from "./registry.ts";

/** Both arguments load their code on first use. */
export function ruleProcedures(
  registry: () => Promise<Registry>,
  local: () => Promise<LocalRules>,
): Implementation[] {
  const described = async (call: CallContext, work: (rules: Registry) => Promise<contract.Rule>) => {
    const rules = await registry();
    const rule = await work(rules);
    return (await rules.described([rule], call))[0] ?? rule;
  };
  const edited = (name: string, call: CallContext, edit: (editor: Editor) => Promise<Answers>) =>
    described(call, async (rules) => rules.changed(name, await edit(rules.editor), call));
  return [
    implement(contract.listRules, async ({ device }, call) => {
      const rules = await registry();
      const { deleting, items } = await rules.list(device, call);
      return { items: await rules.described(items, call), ...(deleting.length > 0 && { deleting }) };
    }),
    implement(contract.getRule, ({ name }, call) => described(call, (rules) => rules.get(name, call))),
    implement(contract.explainRule, async ({ name }, call) => (await registry()).explain(name, call)),
    implement(contract.previewRule, async (spec, call) =>
      (await registry()).preview(contract.withoutDefaultOnStale(spec), call),
    ),
    withDryRun(
      implement(contract.createRule, ({ allowPending, password, ...spec }, call) =>
        edited(spec.name, call, (editor) =>
          editor.create(contract.withoutDefaultOnStale(spec), { allowPending, password }, call),
        ),
      ),
    ),
    withDryRun(
      implement(contract.updateRule, ({ allowPending, password, ...spec }, call) =>
        edited(spec.name, call, (editor) =>
          editor.update(contract.withoutDefaultOnStale(spec), { allowPending, password }, call),
        ),
      ),
    ),
    implement(contract.enableRule, ({ allowPending, name, password }, call) =>
      edited(name, call, (editor) => editor.enable(name, { allowPending, password }, call)),
    ),
    implement(contract.disableRule, ({ name }, call) =>
      edited(name, call, (editor) => editor.disable(name, call)),
    ),
    withDryRun(
      implement(contract.deleteRule, async ({ allowPending, name }, call) =>
        (await registry()).editor.delete(name, { allowPending }, call),
      ),
    ),
    implement(contract.cancelRuleChange, async ({ name }, call) =>
      (await registry()).editor.cancel(name, call),
    ),
    implement(messages.listAtNode, async () => (await local()).list()),
    implement(messages.explainAtNode, async ({ name }, call) => (await local()).explain(name, call)),
    implement(messages.getAtNode, async ({ name }) => (await local()).find(name)),
    implement(messages.definitionAtNode, async ({ name }) => (await local()).get(name)),
    implement(messages.checkAddAtNode, async (proposal, call) => (await local()).checkAdd(proposal, call)),
    implement(messages.checkReplaceAtNode, async (proposal, call) =>
      (await local()).checkReplace(proposal, call),
    ),
    implement(messages.checkDeleteAtNode, async ({ name }, call) => (await local()).checkDelete(name, call)),
    implement(messages.disableAtNode, async ({ name }, call) => (await local()).disable(name, call)),
    implement(messages.deleteAtNode, async ({ name }, call) => (await local()).delete(name, call)),
  ];
}
