import { issueMessage } from "@pi-controller/schema";
import type * as z from "zod";

/** The part of a schema that is used here. */
export interface AnswerSchema<Answer> {
  safeParse(answer: unknown, context: z.core.ParseContext<z.core.$ZodIssue>): z.ZodSafeParseResult<Answer>;
}

/**
 * Validates an answer, but accepts the kinds, statuses and fields that a newer node may have added. Such an answer is returned as it
 * was sent: its node has parsed it with its own schema, and so filled in the defaults.
 */
export function parseAnswer<Answer>(
  schema: AnswerSchema<Answer>,
  answer: unknown,
): z.ZodSafeParseResult<Answer> {
  const parsed = schema.safeParse(answer, { error: issueMessage, reportInput: true });
  return parsed.error !== undefined && areNewer(parsed.error.issues)
    ? { success: true, data: answer as Answer }
    : parsed;
}

/** This release's rules across fields cannot judge an answer that has something newer. */
function areNewer(issues: readonly z.core.$ZodIssue[]): boolean {
  return issues.some(isNewer) && issues.every((issue) => issue.code === "custom" || isNewer(issue));
}

function isNewer(issue: z.core.$ZodIssue): boolean {
  if (issue.code === "unrecognized_keys") return true;
  if (issue.code === "invalid_value") return typeof issue.input === "string";
  if (issue.code === "invalid_key") return areNewer(issue.issues);
  if (issue.code !== "invalid_union") return false;
  const { discriminator, errors, input } = issue;
  if (discriminator === undefined) return errors.some(areNewer);
  return typeof (input as Readonly<Record<string, unknown>>)[discriminator] === "string";
}
