import type * as z from "zod";
import type { CallContext } from "./call-context.ts";
import type { Named, ProcedureDefinition, Right } from "./procedure.ts";

/** An operation whose request is a file, too large for memory: over HTTP alone, at the node that is asked. */
export interface UploadDefinition<
  Input extends z.ZodObject = z.ZodObject,
  Output extends z.ZodType = z.ZodType,
> extends Pick<ProcedureDefinition<Input, Output>, "name" | "summary" | "description" | "output"> {
  /** What is said of the file, in path and query: texts alone. */
  readonly input: Input;
  readonly right: Right;
  readonly http: { readonly method: "PUT"; readonly path: string; readonly status: 200 | 201 };
  readonly maxBytes: number;
}

export interface UploadedFile {
  /** Undefined when the client does not know. */
  readonly bytes: number | undefined;
  /** To be read once. It throws when the client goes away, or may no longer do this when all of it has come. */
  readonly content: AsyncIterable<Uint8Array>;
}

export interface UploadImplementation {
  readonly definition: UploadDefinition;
  /** @param input as the definition's schema has made it */
  run(input: unknown, file: UploadedFile, context: CallContext): Promise<unknown>;
}

/** Defines an upload. Safe to import in a browser. */
export function uploadProcedure<Name extends string, Input extends z.ZodObject, Output extends z.ZodType>(
  definition: UploadDefinition<Input, Output> & Named<Name>,
): UploadDefinition<Input, Output> & Named<Name> {
  return Object.freeze({ ...definition });
}

/** Ties an upload to the function that takes it. It gets parsed input, after the right was checked. */
export function implementUpload<Input extends z.ZodObject, Output extends z.ZodType>(
  definition: UploadDefinition<Input, Output>,
  run: (input: z.infer<Input>, file: UploadedFile, context: CallContext) => Promise<z.input<Output>>,
): UploadImplementation {
  return {
    definition,
    run: (input, file, context) => run(input as z.infer<Input>, file, context),
  };
}
