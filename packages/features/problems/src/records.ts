import { hash } from "node:crypto";
import { defineCollection } from "@pi-controller/document";
import type { Problem } from "@pi-controller/feature/problems";
import { nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { SEVERITIES } from "./contract/index.ts";

/** Another node must not be able to put a link to another site on this node's page. */
const RELATIVE_PATH = /^(?:[a-z][\w-]*(?:[/?#].*)?)?$/;
const MAX_TEXT_CHARACTERS = 1_000;
const LATEST_DATE_MS = Date.UTC(9999, 0);

/** A problem as it is stored, and sent to other nodes. */
export const problemSchema = z.object({
  key: z.string(),
  severity: z.enum(SEVERITIES).catch("warning"),
  title: z.string(),
  text: z.string().optional(),
  remedy: z.string(),
  page: z.string().regex(RELATIVE_PATH).catch(""),
  manual: z.string().regex(RELATIVE_PATH).optional().catch(undefined),
  // Any verb and resource, because a later release may have more.
  right: z
    .object({
      verb: z.string(),
      resource: z.string(),
      name: z.string().optional(),
      namespace: z.string().optional(),
    })
    .transform((right) => right as Problem["right"]),
  family: z
    .object({ devices: z.array(z.string()).readonly(), title: z.string(), text: z.string().optional() })
    .optional(),
  sinceMs: z.number().min(0).max(LATEST_DATE_MS).optional().catch(undefined),
  causes: z.array(z.string()).readonly().optional(),
  /** Tells an incident from its repeat, which an earlier dismissal must not hide. */
  occurrence: z.string().optional(),
});
type StoredProblem = z.infer<typeof problemSchema>;

/** Bounds the text, which may quote a program's output. */
export function shortened(problem: Problem): Problem {
  return { ...problem, text: problem.text?.slice(0, MAX_TEXT_CHARACTERS) };
}

/** The same on every node that reports the problem. */
export function problemId({
  key,
  occurrence,
  title,
}: Pick<StoredProblem, "key" | "occurrence" | "title">): string {
  return hash("sha256", JSON.stringify([key, title, occurrence])).slice(0, 8);
}

const dismissalSchema = z.object({
  id: z.string(),
  key: z.string(),
  /** The node that ends the dismissal together with the problem. Any node does that for a mesh-wide problem. */
  node: nodeIdSchema.optional(),
  /** The ids of the effects that were accepted with it. Any other brings the problem back. */
  effects: z.array(z.string()),
  by: z.string(),
  at: timestampSchema,
});
export type Dismissal = z.infer<typeof dismissalSchema>;

/** In the mesh document, by the problem's id. */
export const dismissalsCollection = defineCollection({
  name: "problem-dismissals",
  backup: { omitted: "log" },
  schema: dismissalSchema,
});

/** In a node's own document, by a hash of the key. */
export const incidentsCollection = defineCollection({
  name: "problem-incidents",
  backup: { omitted: "log" },
  schema: problemSchema,
});

/** The request for a node's own problems. */
export const REPORT_METHOD = "problems.report";
