import { defineCollection } from "@pi-controller/document";
import { nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { type UpdateSummary, updateSummarySchema } from "../contract/debian.ts";

/** The key of the problem that Debian's updates have failed, for use in `causes`. */
export const DEBIAN_FAILURE_KEY = "debian-updates failed";

/** The `kind` of the operations that install updates. */
export const UPDATE_KIND = "debian-updates.start";

/** The actions of their steps. */
export const UPDATE_ACTIONS = {
  download: "debian-updates.download",
  install: "debian-updates.install",
  restart: "debian-updates.restart",
} as const;

export const installInputSchema = z.object({
  /** Whether a step follows that restarts the node. */
  restart: z.boolean(),
  /** The limits of the window that has started the operation, if one has. */
  window: z.object({ closesAt: timestampSchema, labels: z.string().nullable() }).nullable(),
});
export type InstallInput = z.infer<typeof installInputSchema>;

export const NEVER_CHECKED: UpdateSummary = {
  checkedAt: null,
  endedAt: null,
  pending: 0,
  security: 0,
  keptBack: 0,
  unfinished: 0,
  restartReason: null,
  activity: null,
  problem: null,
};

/** Each node's updates, in its own document. */
export const nodeUpdatesCollection = defineCollection({
  name: "debian-updates",
  backup: { omitted: "derived" },
  schema: z.object({
    node: nodeIdSchema,
    hasRoot: z.boolean(),
    /** Null until the node is first asked about its updates. */
    summary: updateSummarySchema.nullable(),
    /** The latest task whose end has been published. */
    endedTask: z.string().max(64).nullable(),
  }),
});
