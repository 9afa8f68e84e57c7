import type { Formerly } from "@pi-controller/feature/resources";
import { withUnsignedDeletions } from "@pi-controller/feature/resources/migrations";
import * as z from "zod";
import { signedTexts } from "./signed-texts.ts";

const source = signedTexts("deployment-backup-policies", ({ name, policy }) => ({
  name: String(name),
  content: { ...(policy as object), id: name },
}));

export const formerPolicies: Formerly = {
  sources: withUnsignedDeletions(source, (name) => name),
  backup(saved) {
    const policy = z.looseObject({ keeper: z.string().nullable() });
    const entry = z.object({ name: z.string(), policy, keeperName: z.string().optional() });
    const entries = z.array(entry).safeParse(saved).data;
    const keepers = entries?.flatMap(({ keeperName, policy: { keeper } }) =>
      keeper === null || keeperName === undefined ? [] : [[keeper, keeperName] as const],
    );
    return {
      resources: entries?.map((each) => ({ ...each.policy, id: each.name })),
      nodeNames: Object.fromEntries(keepers ?? []),
    };
  },
};
