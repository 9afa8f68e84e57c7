// How the resource store keeps a rule. Users read and write `ruleSpecSchema` instead, through the procedures in `index.ts`.
import { defineResource } from "@pi-controller/procedures/resource";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_ACTIONS, ruleNameSchema } from "./schemas.ts";

export const ruleResource = defineResource({
  kind: "rules",
  noun: "rule",
  // The limits on their total size come first.
  limit: 5_000,
  verbs: ["history", "undo"],
  details: { undo: { http: { mayBePending: true } } },
  spec: z.object({
    name: ruleNameSchema,
    /** With `keep`, each node keeps what it has. That cancels a change whose earlier text only the nodes know. */
    action: z.enum(["create", "update", "disable", "keep"]),
    /** Omitted by `keep`, and by `disable` if only the rule's nodes can vouch for its text. */
    rule: z
      .object({
        /** Not parsed here, so that a node which cannot read it still accepts the edit, and reports that. */
        body: z.record(z.string(), z.unknown()),
        jobGrants: z.record(z.string().max(63), z.string().max(8_192)),
        /** The nodes that are to have it, beginning with its lead. */
        nodes: z.array(nodeIdSchema).min(1).max(MAX_ACTIONS),
        followsZone: z.literal(true).optional(),
      })
      .optional(),
    /** A node that already has the result does nothing. */
    isCancellation: z.literal(true).optional(),
    /** It only gives the rule another author, so a suspended rule stays suspended. */
    isRenewal: z.literal(true).optional(),
  }),
});
export type RuleEdit = z.infer<typeof ruleResource.spec>;
export type ChangedRule = NonNullable<RuleEdit["rule"]>;
