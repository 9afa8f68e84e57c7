// /api/v1 splits each list of rights into three fields; see `splitRules`.
import * as current from "@pi-controller/schema";
import * as z from "zod";
import type { Adapter, Adapters } from "./adapter.ts";

const { splitRules, splitRulesShape } = current;
const splitScopeShape = {
  scope: splitRulesShape.rules.nullable(),
  laterScope: splitRulesShape.laterRules,
  extraScope: splitRulesShape.extraRules,
};

export const principalViewSchema = current.principalViewSchema.extend(splitRulesShape);
export const sessionStatusSchema = current.sessionStatusSchema.extend({
  principal: principalViewSchema.nullable(),
});
export const roleViewSchema = current.roleViewSchema.extend(splitRulesShape);
export const roleListSchema = z.object({ items: z.array(roleViewSchema) });
export const apiTokenViewSchema = current.apiTokenViewSchema.extend(splitScopeShape);
export const apiTokenListSchema = z.object({ items: z.array(apiTokenViewSchema) });
export const newApiTokenSchema = current.newApiTokenSchema.extend(splitScopeShape);

const session = reshaping(sessionStatusSchema, (status: current.SessionStatus) => ({
  ...status,
  principal: status.principal && withSplitRules(status.principal),
}));

export const rightsAdapters: Adapters = {
  getSession: session,
  logIn: session,
  rolesList: reshaping(roleListSchema, ({ items }: current.RoleList) => ({
    items: items.map(withSplitRules),
  })),
  rolesPut: reshaping(roleViewSchema, withSplitRules),
  apiTokensList: reshaping(apiTokenListSchema, ({ items }: { items: current.ApiTokenView[] }) => ({
    items: items.map(withSplitScope),
  })),
  apiTokensCreate: reshaping(newApiTokenSchema, withSplitScope),
};

/** @param reshape takes the answer of /api/v2, whatever its type */
function reshaping(body: z.ZodType, reshape: (output: never) => object): Adapter {
  return { schemas: { body }, answer: (answer) => ({ ...answer, body: reshape(answer.body as never) }) };
}

function withSplitRules(view: { readonly rules: readonly current.Rule[] }): object {
  return { ...view, ...splitRules(view.rules) };
}

function withSplitScope(token: current.ApiTokenView): object {
  if (token.scope === null) return token;
  const { extraRules, laterRules, rules } = splitRules(token.scope);
  return { ...token, scope: rules, laterScope: laterRules, extraScope: extraRules };
}
