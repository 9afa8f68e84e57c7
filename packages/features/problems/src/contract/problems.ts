import { procedure } from "@pi-controller/procedures/contract";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

/** The most urgent first. */
export const SEVERITIES = ["critical", "warning", "info"] as const;

const descriptionSchema = z.object({
  key: z.string().describe("Says what is wrong, such as `device pump`. Unlike the texts, it does not change"),
  severity: z.enum(SEVERITIES),
  title: z.string(),
  text: z.string(),
  remedy: z.string(),
  page: z.string().describe("Its page in the web UI, such as `devices/pump`"),
  manual: z.string().nullable().describe("A page of the manual"),
  since: timestampSchema.nullable(),
  nodes: z.array(z.string()).describe("The names of the nodes that report it, unless all nodes see it"),
});
export type ProblemDescription = z.infer<typeof descriptionSchema>;

export const problemViewSchema = z.object({
  id: z.string(),
  ...descriptionSchema.shape,
  effects: z.array(descriptionSchema).describe("The problems that this one causes"),
  dismissed: z.object({ by: z.string(), at: timestampSchema }).nullable(),
});
export type ProblemView = z.infer<typeof problemViewSchema>;

export const listProblems = procedure({
  name: "problems.list",
  summary: "List what is wrong in the mesh, the most urgent first",
  description: "Every node gives the same list. It has only the problems that you may see.",
  input: z.strictObject({
    all: z.boolean().default(false).describe("Include the problems that were dismissed"),
  }),
  output: z.object({ items: z.array(problemViewSchema) }),
  right: "authenticated",
  isFilteredByRights: true,
  effect: "read",
  isUntimed: true,
  http: { method: "GET", path: "/api/v2/problems", fromOtherNodes: true },
});

const dismissalPath = "/api/v2/problems/{id}/dismissal";
const changeOfDismissal = {
  input: z.strictObject({ id: z.string().trim().min(1).max(500).describe("The problem's id or key") }),
  output: z.null(),
  // Operators have this right.
  right: { verb: "update", resource: "alert-messages" },
  changes: "state",
  isUntimed: true,
  errors: ["NOT_FOUND"],
} as const;

export const dismissProblem = procedure({
  ...changeOfDismissal,
  name: "problems.dismiss",
  summary: "Hide a problem that you accept",
  description:
    "It is listed again if it ends and comes back. Alerts are not affected, and users who see only its effects are still told of them.",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "PUT", path: dismissalPath },
});

export const restoreProblem = procedure({
  ...changeOfDismissal,
  name: "problems.restore",
  summary: "List a dismissed problem again",
  http: { method: "DELETE", path: dismissalPath },
});
