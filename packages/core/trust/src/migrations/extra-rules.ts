// Releases up to 0.4.0 signed the rules for newer resources in a field of their own, which continues `rules` or `scope`.
import * as z from "zod";

const rules = z.array(z.unknown());
const roleSchema = z.looseObject({ kind: z.literal("role"), rules, extraRules: rules });
const tokenSchema = z.looseObject({ kind: z.literal("api-token"), scope: rules, extraRules: rules });

/** @param json a statement's text, parsed but not validated */
export function mergeExtraRules(json: unknown): unknown {
  if (typeof json !== "object" || json === null || !("extraRules" in json)) return json;
  const role = roleSchema.safeParse(json).data;
  if (role !== undefined) return { ...role, rules: [...role.rules, ...role.extraRules] };
  const token = tokenSchema.safeParse(json).data;
  return token === undefined ? json : { ...token, scope: [...token.scope, ...token.extraRules] };
}
