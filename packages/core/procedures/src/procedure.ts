import type { ErrorCode, MeshError, NodeId, Resource, Verb } from "@pi-controller/schema";
import * as z from "zod";

export interface Right {
  readonly verb: Verb;
  readonly resource: Resource;
  /** Field of the input that holds the id of the one thing that it is done to; over HTTP a field of the path. */
  readonly name?: string;
  /**
   * Its thing is in a namespace that the request need not tell: the procedure checks again once it knows which. `field` of the
   * input names it where it does.
   */
  readonly namespace?: { readonly any: true; readonly field?: string };
}

/** What an edge is told of a call beside its output. */
export interface CallFacts {
  /** Of the record that the output shows: another one whenever somebody has changed it. */
  readonly revision?: string;
  /** False when nothing was made, as it was there already. */
  readonly isNew?: boolean;
  /** The next request has to open another connection. */
  readonly endsConnection?: true;
  /** For the audit log: what it was done to, where the path does not say it. */
  readonly target?: string;
  /** For the audit log: a part that was refused, though the rest was done. */
  readonly refusal?: MeshError | undefined;
}

export interface HttpBinding<Output extends z.ZodType = z.ZodType> {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /**
   * With fields of the input in braces, as `/api/v1/clusters/{id}`. Other fields are in the query of GET and DELETE,
   * and in the body of POST and PUT.
   */
  readonly path: string;
  /** Of the body, where it has a name or rules of its own. */
  readonly body?: z.ZodObject;
  /** Of a success; 200 when left out, 204 for an output of `z.null()`. */
  readonly status?: 200 | 201 | 202 | 204;
  /** A success with another status. */
  readonly otherwise?: {
    readonly status: 200 | 202;
    readonly returns: string;
    applies(output: z.output<Output>, facts: CallFacts): boolean;
  };
  /** `Location` is the path and the `id` of the output. */
  readonly isLocated?: true;
  /** Of an output that is text and not JSON, as `application/yaml`. */
  readonly mediaType?: string;
  /** Pages that another node has served may ask, with a bearer token and never with a cookie. */
  readonly fromOtherNodes?: true;
}

export interface ProcedureDefinition<
  Input extends z.ZodObject = z.ZodObject,
  Output extends z.ZodType = z.ZodType,
> {
  /** As `clusters.create`: what is asked for, then what is done. */
  readonly name: string;
  /** One line, in the imperative. */
  readonly summary: string;
  readonly description?: string;
  readonly input: Input;
  /** `z.null()` for none. */
  readonly output: Output;
  /** What the output is, in a few words. */
  readonly returns?: string;
  /** `authenticated`: about one's own, which everybody may who is logged in. */
  readonly right: Right | "authenticated";
  /** The right that it takes instead when `force` of the input is true. */
  readonly withForce?: Right;
  /** For a procedure about the caller's own data: the right needed for all users' data, which `all` in the input asks for. */
  readonly allUsersRight?: Pick<Right, "verb" | "resource">;
  /** The node that has to answer; any node does when left out, or where it names none. */
  at?(input: z.infer<Input>): NodeId | undefined;
  /**
   * What other procedures ask of a node on the way. It gets the idempotency key of the whole and sees to repeated requests
   * itself, and the audit log has it with the whole, where the user is.
   */
  readonly isPart?: true;
  /**
   * By default the dispatcher remembers the result of a change that has an idempotency key, and replays it.
   *
   * - `handler`: the handler implements idempotency, for example so that it survives a restart.
   * - `none`: the key is ignored, because the input or output is a secret that must not stay in memory.
   */
  readonly idempotency?: "handler" | "none";
  /** The call has no deadline: it waits for something slow, such as a password check, a disk or an unknown machine. */
  readonly isUntimed?: true;
  /** Answered however much else is asked. */
  readonly isUrgent?: true;
  /**
   * Each call waits for what is new since the one before: its input has the fields of `pollSchema` besides, its output is a
   * `Batch`. Over HTTP it is a WebSocket.
   */
  readonly yields?: true;
  /** `destructive`: cannot be taken back; clients ask before they do it. What its right says, unless it is given. */
  readonly effect: "read" | "write" | "destructive";
  /** What it answers with is a secret: the audit log says who got it, though it changes nothing. */
  readonly isSecret?: true;
  /** Programs do it many times a second: the audit log has it once in a while, with how often it was done. */
  readonly isFrequent?: true;
  /** Any user may call it without limit, and it stores nothing: the audit log samples a flood of calls, as it does failures. */
  readonly isSampled?: true;
  /** `CallFacts.revision` is told of the output, and `CallContext.ifMatch` guards a change. */
  readonly isRevised?: true;
  /** Errors of its own; those that any call can have need no mention. */
  readonly errors?: readonly ErrorCode[];
  /** What errors mean here, where their names do not say it. */
  readonly meanings?: Readonly<Partial<Record<ErrorCode, string>>>;
  /** Left out of what only other procedures ask for, at another node: see `Procedures.call`. */
  readonly http?: HttpBinding<Output>;
}

/** What a procedure is asked for, without how it is polled: that is not up to the reader. */
export function subjectOf({ input, yields }: Pick<ProcedureDefinition, "input" | "yields">): z.ZodObject {
  return yields === true ? input.omit({ cursor: true, limit: true, waitMs: true, gatherMs: true }) : input;
}

/** Whether callers may send an idempotency key. */
export function takesKey({
  effect,
  idempotency,
}: Pick<ProcedureDefinition, "effect" | "idempotency">): boolean {
  return effect !== "read" && idempotency !== "none";
}

/** What is written down of a procedure: its effect may be left to its right. */
type Specification<Input extends z.ZodObject, Output extends z.ZodType> = Omit<
  ProcedureDefinition<Input, Output>,
  "effect"
> &
  Partial<Pick<ProcedureDefinition, "effect">>;

/** Keeps the name of a definition in its type: the SDK's methods are typed by that. */
export interface Named<Name extends string> {
  readonly name: Name;
}

const NAME = /^[a-z][a-z0-9-]*\.[a-z][a-z0-9-]*$/;

/**
 * Defines an operation once, for every edge: REST, CLI, SDK and the mesh read this definition. Safe to import in a
 * browser.
 *
 * @returns the definition; `Named` when clients call it by one HTTP request
 * @throws Error when the definition contradicts itself, as soon as it is loaded
 */
export function procedure<Name extends string, Input extends z.ZodObject, Output extends z.ZodType>(
  definition: Specification<Input, Output> &
    Named<Name> & { readonly http: object; readonly yields?: undefined },
): ProcedureDefinition<Input, Output> & Named<Name>;
export function procedure<Input extends z.ZodObject, Output extends z.ZodType>(
  definition: Specification<Input, Output>,
): ProcedureDefinition<Input, Output>;
export function procedure<Input extends z.ZodObject, Output extends z.ZodType>({
  effect,
  ...definition
}: Specification<Input, Output>): ProcedureDefinition<Input, Output> {
  const { http, input, name, right } = definition;
  const fail = (problem: string) => {
    throw new Error(`The procedure ${name} is defined wrongly: ${problem}`);
  };
  if (!NAME.test(name)) fail("must be a name such as clusters.create");
  const inPath = http === undefined ? [] : pathFields(http.path);
  const target = right === "authenticated" ? undefined : right.name;
  for (const field of [...inPath, ...(target === undefined ? [] : [target])]) {
    if (!Object.hasOwn(input.shape, field)) fail(`its input has no field ${field}`);
  }
  // Rights are looked at before anything but the head of a request is read.
  if (http !== undefined && target !== undefined && !inPath.includes(target)) {
    fail(`its right depends on ${target}, which is not in its path`);
  }
  return Object.freeze({
    ...definition,
    effect: effect ?? (http?.method === "GET" ? "read" : effectOf(right)),
  });
}

function effectOf(right: ProcedureDefinition["right"]): ProcedureDefinition["effect"] {
  if (right === "authenticated") return "write";
  if (["get", "list", "watch"].includes(right.verb)) return "read";
  return ["delete", "revoke"].includes(right.verb) ? "destructive" : "write";
}

export function pathFields(path: string): readonly string[] {
  return [...path.matchAll(/\{([^}]+)\}/g)].map(([, name = ""]) => name);
}

/** What a procedure that yields is asked with each time, beside what it is about: part of its input. */
export const pollSchema = z.strictObject({
  /** Of the answer before; left out: from now on. */
  cursor: z.string().max(128).optional(),
  limit: z.int().min(1).max(512).default(256),
  /** How long to wait for the first change. */
  waitMs: z.int().min(0).max(5_000).default(5_000),
  /** How long to gather before it is looked at all: one answer for many changes. */
  gatherMs: z.int().min(0).max(1_000).default(0),
});
export type Poll = z.infer<typeof pollSchema>;

/** What it answers with. */
export interface Batch<Change> {
  /** Asks for what came after this batch. */
  readonly cursor: string;
  readonly changes: readonly Change[];
  /** How many older ones were left out, because they were overwritten before they were read, or got lost. */
  readonly coalesced: number;
}
