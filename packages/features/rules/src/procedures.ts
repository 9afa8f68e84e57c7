import { type CallContext, type Implementation, implement } from "@pi-controller/procedures";
import { olderListAtNode, withoutNewer } from "./compat/older-lists.ts";
import * as contract from "./contract/index.ts";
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
  return [
    implement(contract.listRules, async ({ device }, call) => {
      const rules = await registry();
      const all = await rules.list(device, call);
      return {
        items: await rules.described(call.isFromOlderClient === true ? withoutNewer(all) : all, call),
      };
    }),
    implement(contract.getRule, ({ name }, call) => described(call, (rules) => rules.get(name, call))),
    implement(contract.explainRule, async ({ name }, call) => (await registry()).explain(name, call)),
    implement(contract.previewRule, async (spec, call) =>
      (await registry()).preview(contract.withoutDefaultOnStale(spec), call),
    ),
    implement(contract.createRule, (spec, call) =>
      described(call, (rules) => rules.create(contract.withoutDefaultOnStale(spec), call)),
    ),
    implement(contract.updateRule, (spec, call) =>
      described(call, (rules) => rules.update(contract.withoutDefaultOnStale(spec), call)),
    ),
    implement(contract.enableRule, ({ name }, call) => described(call, (rules) => rules.enable(name, call))),
    implement(contract.disableRule, ({ name }, call) =>
      described(call, (rules) => rules.disable(name, call)),
    ),
    implement(contract.deleteRule, async ({ name }, call) => (await registry()).delete(name, call)),
    implement(messages.listAtNode, async () => (await local()).list()),
    implement(olderListAtNode, async () => withoutNewer((await local()).list())),
    implement(messages.explainAtNode, async ({ name }, call) => (await local()).explain(name, call)),
    implement(messages.getAtNode, async ({ name }) => (await local()).find(name)),
    implement(messages.definitionAtNode, async ({ name }) => (await local()).get(name)),
    implement(messages.checkAddAtNode, async (submission, call) =>
      (await local()).checkAdd(submission, call),
    ),
    implement(messages.checkReplaceAtNode, async (submission, call) =>
      (await local()).checkReplace(submission, call),
    ),
    implement(messages.addAtNode, async (submission, call) => (await local()).add(submission, call)),
    implement(messages.replaceAtNode, async (submission, call) => (await local()).replace(submission, call)),
    implement(messages.renewAtNode, async (submission, call) => (await local()).renew(submission, call)),
    implement(messages.disableAtNode, async ({ name }, call) => (await local()).disable(name, call)),
    implement(messages.releaseAtNode, async ({ name }, call) => (await local()).delete(name, call)),
    implement(messages.deleteAtNode, async ({ name }, call) => (await local()).delete(name, call)),
  ];
}
