// The part of a procedure's definition that a client needs. It loads no schemas.
import type * as z from "zod";

export interface HttpRoute {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  readonly path: string;
  /** Present if the whole output has to be requested as `EXTENDED_JSON`. */
  readonly basic?: object;
  readonly optIn?: readonly Readonly<Record<string, string>>[];
  readonly mediaType?: string;
}

/** A `ProcedureDefinition`, or its entry in `@pi-controller/client/routes`, which has the schemas only as types. */
export interface Route<Input extends z.ZodObject = z.ZodObject, Output extends z.ZodType = z.ZodType> {
  readonly name: string;
  readonly http?: HttpRoute;
  readonly input?: Input;
  /** Without it, a response is not validated. The peer has parsed it with its own schema, and so filled in the defaults. */
  readonly output?: Output;
  /** Excludes uploads, which have a method of their own. */
  readonly maxBytes?: never;
  /** Excludes downloads. */
  readonly mediaType?: never;
}

/** The media type of JSON responses that may have kinds of devices and rules which released clients reject. */
export const EXTENDED_JSON = "application/vnd.pi-controller.v2+json";

/** The media type of a response that has one JSON value on each line; see `HttpBinding.continuation`. */
export const JSON_LINES = "application/x-ndjson";

export function pathFields(path: string): readonly string[] {
  return [...path.matchAll(/\{([^}]+)\}/g)].map(([, name = ""]) => name);
}
