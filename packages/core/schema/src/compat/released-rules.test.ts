import { describe, expect, it } from "vitest";
import type { Rule } from "../access.ts";
import { accessModelOf } from "../manifest/access-model.ts";
import { releasedRuleSchema, splitRules } from "./released-rules.ts";

describe("splitRules", () => {
  it("separates the resources that the first release does not know", () => {
    const rules: Rule[] = [
      { verbs: ["get"], resources: ["nodes", "clusters"], names: ["home"] },
      { verbs: ["*"], resources: ["*"] },
    ];
    const split = splitRules(rules);
    expect(split).toEqual({
      rules: [{ verbs: ["get"], resources: ["nodes"], names: ["home"] }, rules[1]],
      laterRules: [{ verbs: ["get"], resources: ["clusters"], names: ["home"] }],
    });
  });

  it("adds no fields for rules that every release knows", () => {
    const { rules } = accessModelOf([]).builtInRoles.monitor;
    expect(splitRules(rules)).toStrictEqual({ rules });
  });

  it("keeps new resources out of the fields that released clients validate", () => {
    const split = splitRules([{ verbs: ["get"], resources: ["fans", "logs"], namespaces: ["home"] }]);
    expect(split).toEqual({
      rules: [],
      laterRules: [{ verbs: ["get"], resources: ["logs"], namespaces: ["home"] }],
      extraRules: [{ verbs: ["get"], resources: ["fans"], namespaces: ["home"] }],
    });
    expect(releasedRuleSchema.safeParse(split.extraRules?.[0]).success).toBe(false);
  });
});
