import type * as z from "zod";
import { issueMessage, NOT_VALID } from "./issue-messages.ts";
import { type ErrorCode, type FieldProblem, MeshError } from "./mesh-error.ts";

/**
 * Enforces a rate limit.
 *
 * @param waitMs the time until the next attempt is allowed; 0 if it is allowed now
 * @throws MeshError RESOURCE_EXHAUSTED with `retryAfterMs`
 */
export function requireNoWait(waitMs: number, message: string): void {
  if (waitMs > 0)
    throw new MeshError("RESOURCE_EXHAUSTED", message, {
      retryAfterMs: Math.ceil(waitMs),
      reason: "RATE_LIMITED",
    });
}

interface Statuses {
  readonly http: number;
  /** The WebSocket close code (RFC 6455 section 7.4). Codes from 4000 are our own. */
  readonly webSocket: number;
}

/** Maps each error code to its status in every protocol. */
export const statusOfCode: Readonly<Record<ErrorCode, Statuses>> = {
  INVALID_ARGUMENT: { http: 400, webSocket: 1007 },
  NOT_FOUND: { http: 404, webSocket: 4404 },
  ALREADY_EXISTS: { http: 409, webSocket: 4409 },
  PERMISSION_DENIED: { http: 403, webSocket: 4403 },
  UNAUTHENTICATED: { http: 401, webSocket: 4401 },
  RESOURCE_EXHAUSTED: { http: 429, webSocket: 1013 },
  FAILED_PRECONDITION: { http: 412, webSocket: 4412 },
  ABORTED: { http: 409, webSocket: 4409 },
  OUT_OF_RANGE: { http: 400, webSocket: 1007 },
  UNIMPLEMENTED: { http: 501, webSocket: 4501 },
  INTERNAL: { http: 500, webSocket: 1011 },
  UNAVAILABLE: { http: 503, webSocket: 1012 },
  DATA_LOSS: { http: 500, webSocket: 1011 },
  DEADLINE_EXCEEDED: { http: 504, webSocket: 4504 },
  CANCELLED: { http: 499, webSocket: 1001 },
};

/**
 * Validates untrusted input.
 *
 * @param what names the input in the error message, such as "node" or "query"
 * @throws MeshError INVALID_ARGUMENT that names each invalid field and its expected value
 */
export function parseInput<Schema extends z.ZodType>(
  schema: Schema,
  input: unknown,
  what: string,
): z.infer<Schema> {
  const result = schema.safeParse(input, { error: issueMessage });
  if (result.success) return result.data;
  const fields = fieldProblems(result.error);
  throw new MeshError("INVALID_ARGUMENT", `Invalid ${what}: ${problemText(fields)}`, { fields });
}

/** @returns undefined for invalid JSON, so that the schema check that follows fails */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * Creates a validation error for a rule that the field's schema cannot express.
 *
 * @param problem the prefix of the message
 */
export function fieldError(
  problem: string,
  field: string,
  message: string,
  reason?: "UNKNOWN_NAME",
): MeshError {
  return new MeshError("INVALID_ARGUMENT", `${problem}: ${message}`, {
    fields: [{ field, message }],
    ...(reason && { reason }),
  });
}

/** Runs the check of one entry of a list. @throws its MeshError, with fields such as `devices[2].gpio` */
export async function inEntry<T>(list: string, index: number, check: () => Promise<T>): Promise<T> {
  try {
    return await check();
  } catch (error) {
    if (!(error instanceof MeshError) || error.code !== "INVALID_ARGUMENT") throw error;
    const fields = (error.details.fields ?? [{ field: "", message: error.message }]).map(
      ({ field, message }) => ({
        field: `${list}[${index}]${field === "" ? "" : "."}${field}`,
        message,
      }),
    );
    throw new MeshError(error.code, `Invalid entry: ${problemText(fields)}`, { ...error.details, fields });
  }
}

/** Formats problems as `name: must not be empty; ttlMs: must be at least 500`. */
export function problemText(fields: readonly FieldProblem[]): string {
  return fields.map(({ field, message }) => (field === "" ? message : `${field}: ${message}`)).join("; ");
}

/** Returns the first problem of each field. The parse should have used `issueMessage` as its error map. */
export function fieldProblems({ issues }: z.ZodError): FieldProblem[] {
  const problems = issues.flatMap((issue) => problemsOf(issue, issue.path));
  const seen = new Set<string>();
  return problems.filter(({ field }) => field === "" || (!seen.has(field) && seen.add(field)));
}

/** Unpacks the issues that zod nests: unknown keys, invalid keys, and the alternatives of a union. */
function problemsOf(issue: z.core.$ZodIssue, path: readonly PropertyKey[]): FieldProblem[] {
  if (issue.code === "unrecognized_keys")
    return issue.keys.map((key) => ({ field: fieldPath([...path, key]), message: "unknown field" }));
  if (issue.code === "invalid_union" && issue.message === NOT_VALID)
    return alternativeProblems(issue.errors, path);
  // zod also uses a string's general message, such as "enter a name", for one that is too long.
  if (issue.code === "too_big" && issue.origin === "string" && !/\b\d/.test(issue.message))
    return [{ field: fieldPath(path), message: `must have at most ${issue.maximum} characters` }];
  const inner =
    issue.code === "invalid_key" || issue.code === "invalid_element" ? issue.issues[0] : undefined;
  return [{ field: fieldPath(path), message: (inner ?? issue).message }];
}

/**
 * Explains a value that matches no alternative of a union. If it has the shape of one alternative, that one's
 * problems are reported. Otherwise the alternatives are listed, as in `must be a number or null`.
 */
function alternativeProblems(
  alternatives: readonly (readonly z.core.$ZodIssue[])[],
  path: readonly PropertyKey[],
): FieldProblem[] {
  const [closest] = alternatives
    .filter((issues) => issues.length > 0 && issues.every((issue) => isInside(issue)))
    .sort((one, other) => one.length - other.length);
  if (closest !== undefined) return closest.flatMap((issue) => problemsOf(issue, [...path, ...issue.path]));
  const messages = alternatives.flatMap(([first]) => first?.message.replace(/, not .*/, "") ?? []);
  const [first = NOT_VALID, ...others] = new Set(messages);
  const message = [first, ...others.map((text) => text.replace(/^must be /, ""))].join(" or ");
  return [{ field: fieldPath(path), message }];
}

function isInside({ code, path }: z.core.$ZodIssue): boolean {
  return path.length > 0 || code === "unrecognized_keys";
}

function fieldPath(path: readonly PropertyKey[]): string {
  return path.reduce<string>((text, key) => {
    if (typeof key === "number") return `${text}[${key}]`;
    return text === "" ? String(key) : `${text}.${String(key)}`;
  }, "");
}
