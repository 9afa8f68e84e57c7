import { explainRule, listRules } from "@pi-controller/rules/contract";
import { describeRule } from "@pi-controller/rules/describe";
import * as z from "zod";
import { tool } from "../tool.ts";

export const readRules = tool({
  name: "read_rules",
  description: "Home automation rules. With a name: which conditions hold, and why it did or did not fire.",
  input: z.strictObject({ name: z.string().max(63).optional(), device: z.string().max(63).optional() }),
  needs: [listRules],
  async read({ device, name }, mesh) {
    if (name !== undefined) return mesh.call(explainRule, { name });
    const { items } = await mesh.call(listRules, { device });
    return {
      rules: items.map((rule) => ({
        name: rule.name,
        text: rule.text ?? describeRule(rule),
        displayName: rule.displayName,
        status: rule.status,
        alarmSince: rule.alarm?.since,
        problem: rule.problem ?? undefined,
        warnings: rule.warnings?.map(({ text }) => text),
        activity: rule.activity ?? undefined,
        lastFiredAt: rule.lastFiredAt ?? undefined,
      })),
    };
  },
});
