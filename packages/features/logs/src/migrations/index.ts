import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource } from "@pi-controller/feature/resources/migrations";
import * as z from "zod";

/** Each revision had its own key, and listed those that it replaced. The others are conflicts. */
const decisions = formerSource(
  "log-forwarding",
  () =>
    z.object({
      revision: z.int().nonnegative(),
      settings: z.looseObject({}).nullable(),
      replaced: z.array(z.int()).max(32).catch([]),
      signature: z.string(),
    }),
  ({ replaced, revision, settings, signature }) => ({
    name: "log-forwarding",
    key: String(revision),
    version: revision,
    lineage: {
      writer: String(revision),
      seen: Object.fromEntries([revision, ...replaced].map((each) => [each, each])),
      floor: 0,
    },
    content: settings,
    signature,
    digest: hash("sha256", canonicalJson({ kind: "log forwarding", revision, settings })),
  }),
);

export const formerForwarding: Formerly = {
  sources: [decisions],
  backup: (saved) => ({ resources: [saved] }),
};

/** The document may lack the decision that ended forwarding, so a node goes by the last revision that it had applied. */
export function isDecisionBelow(
  edit: { readonly record: object; readonly version: number } | undefined,
  revision: number,
): boolean {
  return edit !== undefined && "former" in edit.record && edit.version < revision;
}
