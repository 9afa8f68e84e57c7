import {
  type ErrorCode,
  errorCodeSchema,
  type MeshError,
  type NodeId,
  type Resource,
  type Verb,
} from "@pi-controller/schema";
import * as z from "zod";
import { type HttpMethod, pathFields } from "./route.ts";

export { type HttpMethod, hasBody, JSON_LINES, pathFields } from "./route.ts";

export interface Right {
  readonly verb: Verb;
  readonly resource: Resource;
  /** The input field that holds the object's id. Over HTTP it must be in the path. */
  readonly name?: string;
  /** For a list: the right to any one object is enough, and the handler leaves out the others. */
  readonly anyName?: true;
  /**
   * The namespace may be unknown until the object is looked up, so the handler checks again. `field` is the input field that
   * names the namespace, if there is one.
   */
  readonly namespace?: { readonly any: true; readonly field?: string };
}

/**
 * The kind of change that a procedure makes. The gateway decides from it who may call the procedure, whatever their rights.
 *
 * - `credentials`: who has access to the mesh, such as users, passwords, tokens, roles, members and keys.
 * - `configuration`: how the mesh behaves, such as devices, rules, protections, jobs, software and settings.
 * - `state`: everyday use, such as operating a device, reporting a reading or taking a lock.
 */
export type ChangeKind = "credentials" | "configuration" | "state";

/** Facts about a call that a handler reports to the edge, besides the output. */
export interface CallFacts {
  /** Revision of the returned record. It changes whenever the record does. */
  readonly revision?: string;
  /** Why a PATCH must not build on the returned record. */
  readonly patchRefusal?: MeshError | undefined;
  /** False if nothing was created because the object already existed. */
  readonly isNew?: boolean;
  /** The change is saved, but a node that is down has yet to apply it. */
  readonly isPending?: boolean;
  /** The edge closes the connection after this response. */
  readonly endsConnection?: true;
  /** For the audit log: the object, if the path does not name it. */
  readonly target?: string;
  /** For the audit log: part of the request was refused, and the rest was done. */
  readonly refusal?: MeshError | undefined;
}

/** The `maxBodyBytes` of a procedure that takes files or long texts. JSON may spend six bytes on each of their characters. */
export const LARGE_BODY_BYTES = 512 * 1024;

/** A call of a long poll, without its `waitMs`. It must only read, because it is not audited. */
export interface Continuation {
  readonly definition: ProcedureDefinition;
  readonly input: object;
}

export interface HttpBinding<Output extends z.ZodType = z.ZodType> {
  /** PUT replaces an object, and PATCH changes only the fields that are given. */
  readonly method: HttpMethod;
  /**
   * Input fields go in braces, as in `/api/v2/clusters/{id}`. The other fields go in the query for GET and DELETE, and in the
   * body otherwise.
   */
  readonly path: string;
  /** Only the page, other nodes or the installer need it. The OpenAPI document of /api/v2 leaves it out. */
  readonly isInternal?: true;
  /** The fields that go in the query although the request has a body. */
  readonly inQuery?: readonly string[];
  /** For senders that cannot shape their request: a query, and a body in any other format, are read as the entries of this field. */
  readonly looseField?: string;
  /** Schema of the body, if it has a name or rules of its own. */
  readonly body?: z.ZodObject;
  /** Raises the limit on the body's size. A call to another node must still pass `checkCallSize`. */
  readonly maxBodyBytes?: number;
  /** Status on success. Defaults to 200, or to 204 for an output of `z.null()`. */
  readonly status?: 200 | 201 | 202 | 204;
  /** An alternative success status, and when it applies. */
  readonly otherwise?: {
    readonly status: 200 | 202;
    readonly returns: string;
    applies(output: z.output<Output>, facts: CallFacts): boolean;
  };
  /**
   * The long poll that a waiting client would send next, if any. For a client that accepts `JSON_LINES`, the peer makes such
   * calls itself for a few seconds, and sends each output as a further line of the same response.
   */
  continuation?(output: z.output<Output>): Continuation | undefined;
  /** For a GET with `isRevised`: it answers `If-None-Match` with 304. A released route must not gain that status. */
  readonly isConditional?: true;
  /**
   * Instead of `isRevised`, for a GET and for the change that returns the same: picks what can be changed, and the edge makes a
   * revision of that. It suits settings that have no record, or whose handler runs on another node.
   */
  revisedPart?(this: void, output: z.output<Output>): unknown;
  /** The handler may report `CallFacts.isPending`, which gives the status 202. */
  readonly mayBePending?: true;
  /** The response has a `Location` header: the path followed by the output's `id`. */
  readonly isLocated?: true;
  /** Media type of an output that is text instead of JSON, such as `application/yaml`. */
  readonly mediaType?: string;
  /** Allows requests from pages that another node served, with a bearer token but never a cookie. */
  readonly fromOtherNodes?: true;
}

/** A WebSocket on which a client sends requests, and gets one `ChannelAnswer` for each, in order. */
export interface ChannelBinding {
  readonly path: string;
  /** Maps a request's `op` field to the procedure that the audit log records. */
  readonly equivalents: Readonly<Record<string, ProcedureDefinition>>;
}

export interface ProcedureDefinition<
  Input extends z.ZodObject = z.ZodObject,
  Output extends z.ZodType = z.ZodType,
> {
  /** Noun and verb, such as `clusters.create`. */
  readonly name: string;
  /** One line, in the imperative. */
  readonly summary: string;
  readonly description?: string;
  readonly input: Input;
  /** `z.null()` if there is no output. */
  readonly output: Output;
  /** Describes the output in a few words. */
  readonly returns?: string;
  /** `authenticated`: any logged-in user may call it, because it concerns only their own data. */
  readonly right: Right | "authenticated";
  /** The right needed instead when `force` in the input is true. */
  readonly withForce?: Right;
  /** For a procedure about the caller's own data: the right needed for all users' data, which `all` in the input asks for. */
  readonly allUsersRight?: Pick<Right, "verb" | "resource">;
  /** Selects the node that must run the call. Without one, the node that receives the call runs it. */
  at?(input: z.infer<Input>): NodeId | undefined;
  /**
   * A step that another procedure runs on some node. It receives the outer call's idempotency key, and its handler implements
   * idempotency. Only the outer call is audited.
   */
  readonly isPart?: true;
  /**
   * By default the dispatcher remembers the result of a change that has an idempotency key, and replays it.
   *
   * - `handler`: the handler implements idempotency, for example so that it survives a restart.
   * - `none`: the key is ignored, because the input or output is a secret that must not stay in memory.
   */
  readonly idempotency?: "handler" | "none";
  /** It takes a `Client-Epoch`, so that the node which makes the change refuses one that its client has left behind. */
  readonly isFenced?: true;
  /** The call has no deadline: it waits for something slow, such as a password check, a disk or an unknown machine. */
  readonly isUntimed?: true;
  /** With `isUntimed`, for a read that runs slow programs: another node gets as long for it as for a change. */
  readonly isSlow?: true;
  /** Exempt from the limits on requests per user and on calls in flight, as an emergency stop must be. */
  readonly isUrgent?: true;
  /**
   * For a call that can switch outputs off, which no limit may refuse. Over a limit, its input is still read, and the call
   * waits its turn if this returns true. `Implementation.turnsOff` can narrow that down, by state that only the peer has.
   */
  turnsOff?(this: void, input: z.infer<Input>): boolean;
  /** For a read that can name one output. A client needs it before it switches that output off, so it waits its turn too. */
  findsOutput?(this: void, input: z.infer<Input>): boolean;
  /**
   * A long poll: each call waits for changes since the previous one. The input includes the fields of `pollSchema`, and the
   * output is a `Batch`. Over HTTP it is a WebSocket, or server-sent events.
   */
  readonly yields?: true;
  /** For a feed that starts over without saying so: whether the poll with the cursor `from` went on from there, given its batch's. */
  continues?(from: string, to: string): boolean;
  /**
   * Decides whether calls are audited. `destructive` cannot be undone, so clients ask for confirmation. The default follows
   * the verb of the right.
   */
  readonly effect: "read" | "write" | "destructive";
  /** Required of every procedure that clients can call, unless it only reads. */
  readonly changes?: ChangeKind;
  /** The kind of change instead, if the input has the caller's optional password. */
  readonly changesWithPassword?: ChangeKind;
  /**
   * Follows the user's name in the security alert about a call, as in "ada created an API token". Null if the handler emits
   * a more detailed event. Without it, only a change of credentials is announced, by its summary.
   */
  readonly announcement?: string | null;
  /** The input has a code of the caller's second factor, which the handler checks. So the gateway asks for none. */
  readonly takesCode?: true;
  /**
   * With the right `authenticated`: the handler returns only what the caller has the right to see. So it is also open to callers
   * that have rights but no account, such as wall tablets and jobs.
   */
  readonly isFilteredByRights?: true;
  /** Also open to a session whose user still has to set up a required second factor. */
  readonly isOpenBeforeSecondFactor?: true;
  /** The call involves a secret, so it is audited even though it changes nothing. */
  readonly isSecret?: true;
  /** Programs call it many times a second, so the audit log gets periodic counts instead of a record per call. */
  readonly isFrequent?: true;
  /** Any user may call it without limit, and it stores nothing: the audit log samples a flood of calls, as it does failures. */
  readonly isSampled?: true;
  /** The handler reports `CallFacts.revision`, and honours `CallContext.ifMatch`. */
  readonly isRevised?: true;
  /** On the standard `set` of a declared kind: its other procedures, from which the HTTP edge derives `PATCH` and dry runs. */
  readonly saves?: {
    readonly title: string;
    readonly read: string;
    readonly remove?: string;
    readonly isCreated?: true;
  };
  /** Errors specific to this procedure. Those that any call can have are left out. */
  readonly errors?: readonly ErrorCode[];
  /** Explanations for errors whose codes do not say enough. */
  readonly meanings?: Readonly<Partial<Record<ErrorCode, string>>>;
  /** Left out if only other procedures call it; see `Procedures.call`. */
  readonly http?: HttpBinding<Output>;
  /** Instead of `http`, for a `ChannelDefinition`. The edge calls it with batches of a client's requests. */
  readonly channel?: ChannelBinding;
}

/** Returns a procedure's input without the polling fields, which clients do not control. */
export function subjectOf({ input, yields }: Pick<ProcedureDefinition, "input" | "yields">): z.ZodObject {
  return yields === true ? input.omit({ cursor: true, limit: true, waitMs: true, gatherMs: true }) : input;
}

/** A call with a password has no deadline even if its procedure has one, because a small Pi can spend that time on the check. */
export function isUntimedCall(
  { isUntimed }: Pick<ProcedureDefinition, "isUntimed">,
  input: unknown,
): boolean {
  return isUntimed === true || (input as { password?: unknown } | null)?.password !== undefined;
}

/** Whether callers may send an idempotency key. */
export function takesKey({
  effect,
  idempotency,
}: Pick<ProcedureDefinition, "effect" | "idempotency">): boolean {
  return effect !== "read" && idempotency !== "none";
}

/** The argument of `procedure`, in which the effect is optional. */
type Specification<Input extends z.ZodObject, Output extends z.ZodType> = Omit<
  ProcedureDefinition<Input, Output>,
  "effect"
> &
  Partial<Pick<ProcedureDefinition, "effect">>;

/** Keeps a definition's name in its type, from which the SDK derives its methods. */
export interface Named<Name extends string> {
  readonly name: Name;
}

const NAME = /^[a-z][a-z0-9-]*\.[a-z][a-z0-9-]*$/;

/**
 * Defines an operation once, for every edge: REST, CLI, SDK and the mesh read this definition. Safe to import in a
 * browser.
 *
 * @returns the definition; `Named` when clients call it over HTTP
 * @throws Error when the definition contradicts itself, as soon as it is loaded
 */
export function procedure<Name extends string, Input extends z.ZodObject, Output extends z.ZodType>(
  definition: Specification<Input, Output> &
    Named<Name> & { readonly http: object; readonly yields?: undefined },
): ProcedureDefinition<Input, Output> & Named<Name>;
export function procedure<Name extends string, Input extends z.ZodObject, Output extends z.ZodType>(
  definition: Specification<Input, Output> & Named<Name> & { readonly http: object; readonly yields: true },
): ProcedureDefinition<Input, Output> & Named<Name> & { readonly yields: true };
export function procedure<Input extends z.ZodObject, Output extends z.ZodType>(
  definition: Specification<Input, Output>,
): ProcedureDefinition<Input, Output>;
export function procedure<Input extends z.ZodObject, Output extends z.ZodType>({
  effect,
  ...definition
}: Specification<Input, Output>): ProcedureDefinition<Input, Output> {
  const { http, input, name, right } = definition;
  const fail = (problem: string) => {
    throw new Error(`Invalid definition of procedure ${name}: ${problem}`);
  };
  if (!NAME.test(name)) fail("must be a name such as clusters.create");
  const inPath = http === undefined ? [] : pathFields(http.path);
  const target = right === "authenticated" ? undefined : right.name;
  for (const field of [...inPath, ...(target === undefined ? [] : [target])]) {
    if (!Object.hasOwn(input.shape, field)) fail(`its input has no field ${field}`);
  }
  // Rights are checked before the body is read.
  if (http !== undefined && target !== undefined && !inPath.includes(target)) {
    fail(`its right depends on ${target}, which is not in its path`);
  }
  return Object.freeze({
    ...definition,
    effect: effect ?? effectOf(right),
  });
}

function effectOf(right: ProcedureDefinition["right"]): ProcedureDefinition["effect"] {
  if (right === "authenticated") return "write";
  if (["get", "list", "watch"].includes(right.verb)) return "read";
  return ["delete", "revoke"].includes(right.verb) ? "destructive" : "write";
}

/** The polling fields in the input of a procedure that yields. */
export const pollSchema = z.strictObject({
  /** The previous batch's cursor. Without it, the feed starts now. */
  cursor: z.string().max(128).optional(),
  limit: z.int().min(1).max(512).default(256),
  /** How long to wait for the first change. */
  waitMs: z.int().min(0).max(5_000).default(5_000),
  /** How long to wait before reading, so that one response carries many changes. */
  gatherMs: z.int().min(0).max(1_000).default(0),
});
export type Poll = z.infer<typeof pollSchema>;

/** The output of a procedure that yields. */
export interface Batch<Change> {
  /** Pass it in the next poll to get the changes after this batch. */
  readonly cursor: string;
  readonly changes: readonly Change[];
  /** Number of earlier changes that were overwritten or lost before they were read. */
  readonly coalesced: number;
}

/** The schema of a `Batch`. */
export function batchSchema<Change extends z.ZodType>(change: Change) {
  return z.object({
    cursor: z.string().max(128),
    changes: z.array(change).max(512).readonly(),
    coalesced: z.int().nonnegative(),
  });
}

export const MAX_CHANNEL_BATCH = 64;

/** The handler validates each request itself, so that an invalid one does not fail the others. */
export const channelRequestsSchema = z.array(z.unknown()).min(1).max(MAX_CHANNEL_BATCH).readonly();

export const channelAnswerSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("result"), result: z.unknown() }),
  z.object({
    kind: z.literal("error"),
    code: errorCodeSchema.catch("INTERNAL"),
    reason: z.string().optional(),
    detail: z.string(),
    retryAfterMs: z.number().optional(),
    manual: z.string().optional(),
  }),
]);
export type ChannelAnswer = z.infer<typeof channelAnswerSchema>;

/** Answers to the first requests of a batch. The others have not run, and come again in the next call. */
export const channelAnswersSchema = z.array(channelAnswerSchema).min(1).max(MAX_CHANNEL_BATCH).readonly();

export type ChannelDefinition = ProcedureDefinition<
  z.ZodObject<{ node: z.ZodType<NodeId, string>; requests: typeof channelRequestsSchema }>,
  typeof channelAnswersSchema
>;

export function errorAnswer({ code, details, message }: MeshError): ChannelAnswer {
  const { manual, reason = code, retryAfterMs } = details;
  return { kind: "error", code, reason, detail: message, retryAfterMs, manual };
}
