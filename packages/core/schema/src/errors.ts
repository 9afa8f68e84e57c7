import * as z from "zod";
import { type ErrorCode, errorCodes, type FieldProblem, MeshError } from "./mesh-error.ts";
import { NOT_VALID, plainWords } from "./plain-words.ts";

export const errorCodeSchema = z.enum(errorCodes);

/** One thing that is wrong with one field of an input. */
export const fieldProblemSchema = z.object({
  field: z.string(),
  message: z.string(),
}) satisfies z.ZodType<FieldProblem>;

/** @param waitMs until it is allowed again; 0 for now. @throws MeshError RESOURCE_EXHAUSTED with `retryAfterMs` */
export function requireNoWait(waitMs: number, message: string): void {
  if (waitMs > 0) throw new MeshError("RESOURCE_EXHAUSTED", message, { retryAfterMs: Math.ceil(waitMs) });
}

interface Statuses {
  readonly http: number;
  /** Close code of a WebSocket: RFC 6455 section 7.4, 4000 and up being ours. */
  readonly webSocket: number;
}

/** The one table from an error code to what each protocol calls it. */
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

/** The body of every error answer over HTTP (RFC 9457, `application/problem+json`). */
export const problemSchema = z.object({
  type: z.literal("about:blank"),
  title: z.string(),
  status: z.int(),
  /** The code that programs should look at. */
  code: errorCodeSchema,
  detail: z.string(),
  /** Finds the request in the logs and events of every peer that it touched. */
  correlationId: z.string(),
  fields: z.array(fieldProblemSchema).optional(),
});
export type Problem = z.infer<typeof problemSchema>;

/**
 * Parses input from outside.
 *
 * @param what names the input in the error, as "node" or "query"
 * @throws MeshError INVALID_ARGUMENT that names each wrong field and says what to write there
 */
export function parseInput<Schema extends z.ZodType>(
  schema: Schema,
  input: unknown,
  what: string,
): z.infer<Schema> {
  const result = schema.safeParse(input, { error: plainWords });
  if (result.success) return result.data;
  const fields = fieldProblems(result.error);
  throw new MeshError("INVALID_ARGUMENT", `Invalid ${what}: ${problemText(fields)}`, { fields });
}

/** @returns undefined for what is no JSON, which no schema takes */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** For one field that is wrong otherwise than its schema can say. @param problem what is said before the message */
export function fieldError(problem: string, field: string, message: string): MeshError {
  return new MeshError("INVALID_ARGUMENT", `${problem}: ${message}`, { fields: [{ field, message }] });
}

/** As `name: must not be empty; ttlMs: must be at least 500`. */
export function problemText(fields: readonly FieldProblem[]): string {
  return fields.map(({ field, message }) => (field === "" ? message : `${field}: ${message}`)).join("; ");
}

/** What is wrong with each field: one thing, which may be why others are. @param error of a parse with `plainWords` as its `error` */
export function fieldProblems({ issues }: z.ZodError): FieldProblem[] {
  const problems = issues.flatMap((issue) => problemsOf(issue, issue.path));
  return problems.filter(
    ({ field }, index) => field === "" || problems.findIndex((problem) => problem.field === field) === index,
  );
}

/** zod keeps aside which fields are unknown, what a key should be, and what alternatives there are. */
function problemsOf(issue: z.core.$ZodIssue, path: readonly PropertyKey[]): FieldProblem[] {
  if (issue.code === "unrecognized_keys")
    return issue.keys.map((key) => ({ field: fieldPath([...path, key]), message: "unknown field" }));
  if (issue.code === "invalid_union" && issue.message === NOT_VALID)
    return alternativeProblems(issue.errors, path);
  const inner =
    issue.code === "invalid_key" || issue.code === "invalid_element" ? issue.issues[0] : undefined;
  return [{ field: fieldPath(path), message: (inner ?? issue).message }];
}

/**
 * Of a value that fits none of several forms: what is wrong inside of it, where it has the shape of one of them, and
 * otherwise all that it may be, as `must be a number or null`.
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
