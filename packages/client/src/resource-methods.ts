// The methods that every resource has. `generated/resources.ts` lists the resources.
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { HttpMethod, Route } from "@pi-controller/procedures/route";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import type { CallOptions, DryRunOption, ProcedureOptions } from "./call-options.ts";
import type { ProcedureCalls, ProcedureClient, Revised } from "./procedure-client.ts";

type Fields = Readonly<Record<string, unknown>>;

/** The input may be left out where it has no required field. */
export type Call<Input, Options, Output> = {} extends Input
  ? (input?: Input, options?: Options) => Promise<Output>
  : (input: Input, options?: Options) => Promise<Output>;

/** A call that can also be a dry run. */
export type Change<Input, Output> = ((
  input: Input,
  options: ProcedureOptions & DryRunOption,
) => Promise<Output | null>) &
  Call<Input, ProcedureOptions, Output>;

/** A JSON merge patch: null removes a field, and a list is replaced as a whole. */
type Patch<Value> = Value extends readonly unknown[]
  ? Value
  : Value extends object
    ? { readonly [Name in keyof Value]?: Patch<Value[Name]> | null }
    : Value;

interface Saving {
  readonly input: z.ZodType;
  readonly output: z.ZodType;
}

/**
 * `load` reads a resource with its revision. `save` replaces it, and takes what was read. `patch` changes only the given fields.
 * `Part` ends their names, as in `alerts.saveChannel`, and `Path` has the fields that identify it.
 */
export type MethodsOf<Part extends string, Path, Shown, Save extends Saving> = {
  readonly [Name in `load${Part}`]: Call<Path, CallOptions, Revised<NonNullable<Shown>>>;
} & {
  readonly [Name in `save${Part}`]: Change<Path & (z.input<Save["input"]> | Shown), z.output<Save["output"]>>;
} & {
  readonly [Name in `patch${Part}`]: Change<
    Path & Patch<z.input<Save["input"]> | Shown>,
    z.output<Save["output"]>
  >;
};

export interface ResourceEntry {
  readonly noun: string;
  readonly part: string;
  /** The name of the procedure that saves it. */
  readonly save: string;
}

/** @returns the methods by their names */
export function resourceMethods(
  client: ProcedureClient & Partial<Pick<ProcedureCalls, "callWithRevision">>,
  part: string,
  { http, name }: Pick<ProcedureDefinition, "http" | "name">,
): Fields {
  const routeOf = (method: HttpMethod): Route => ({
    name,
    http: { method, path: http?.path ?? "", isOfResource: true },
  });
  return {
    async [`load${part}`](input: Fields = {}, options?: CallOptions) {
      if (client.callWithRevision === undefined)
        throw new MeshError("UNIMPLEMENTED", "This client cannot read revisions");
      return client.callWithRevision(routeOf("GET"), input, options);
    },
    [`save${part}`]: caller(client, routeOf("PUT")),
    [`patch${part}`]: caller(client, routeOf("PATCH")),
  };
}

export function caller({ call }: ProcedureClient, route: Route) {
  return (input: Fields = {}, options?: ProcedureOptions) => call(route, input, options);
}
