// /api/v1 splits each list of rights into three fields; see `splitRules`.
import * as current from "@pi-controller/schema";
import * as z from "zod";
import { type Adapters, reshaping } from "./adapter.ts";

const { splitRules, splitRulesShape } = current;
const splitScopeShape = {
  scope: splitRulesShape.rules.nullable(),
  laterScope: splitRulesShape.laterRules,
  extraScope: splitRulesShape.extraRules,
};

/** Released clients tell these callers by their names' prefixes: `unix:`, `job:` and `tablet:`. */
const RELEASED_VIA: Readonly<Record<string, string>> = { "unix-group": "session", job: "jwt", tablet: "jwt" };

export const principalViewSchema = current.principalViewSchema.extend({
  ...splitRulesShape,
  via: current.principalViewSchema.shape.via.exclude(["unix-group", "job", "tablet"]),
});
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
  principal: status.principal && {
    ...withSplitRules(status.principal),
    via: RELEASED_VIA[status.principal.via] ?? status.principal.via,
  },
}));

export const rightsAdapters: Adapters = {
  sessionGet: session,
  sessionLogIn: session,
  rolesList: reshaping(roleListSchema, ({ items }: current.RoleList) => ({
    items: items.map(withSplitRules),
  })),
  rolesPut: reshaping(roleViewSchema, withSplitRules),
  apiTokensList: reshaping(apiTokenListSchema, ({ items }: { items: current.ApiTokenView[] }) => ({
    items: items.map(withSplitScope),
  })),
  apiTokensCreate: reshaping(newApiTokenSchema, withSplitScope),
};

function withSplitRules(view: { readonly rules: readonly current.Rule[] }): object {
  return { ...view, ...splitRules(view.rules) };
}

function withSplitScope(token: current.ApiTokenView): object {
  if (token.scope === null) return token;
  const { extraRules, laterRules, rules } = splitRules(token.scope);
  return { ...token, scope: rules, laterScope: laterRules, extraScope: extraRules };
}
