import type * as z from "zod";
import type { CallContext } from "./call-context.ts";
import type { Named, ProcedureDefinition, Right } from "./procedure.ts";

/** An operation whose answer is a file, too large for memory: over HTTP alone, at the node that is asked. */
export interface DownloadDefinition<Input extends z.ZodObject = z.ZodObject>
  extends Pick<ProcedureDefinition<Input>, "name" | "summary" | "description"> {
  /** What is said of the file, in path and query: texts alone. */
  readonly input: Input;
  readonly right: Right;
  readonly http: { readonly method: "GET"; readonly path: string };
  /** Of the file, as `application/octet-stream`. */
  readonly mediaType: string;
}

export interface FileToDownload {
  /** Under which browsers save it: ASCII without quotes. */
  readonly fileName: string;
  readonly bytes: number;
  /** To be read once. What it throws before its first byte is told to the client; later the connection ends. */
  readonly content: AsyncIterable<Uint8Array>;
}

/** That of the request; it ends as soon as nobody wants the file any more. */
export type DownloadContext = CallContext & { readonly signal: AbortSignal };

export interface DownloadImplementation {
  readonly definition: DownloadDefinition;
  /** @param input as the definition's schema has made it */
  run(input: unknown, context: DownloadContext): Promise<FileToDownload>;
}

/** Defines a download. Safe to import in a browser. */
export function downloadProcedure<Name extends string, Input extends z.ZodObject>(
  definition: DownloadDefinition<Input> & Named<Name>,
): DownloadDefinition<Input> & Named<Name> {
  return Object.freeze({ ...definition });
}

/** Ties a download to the function that gives the file. It gets parsed input, after the right was checked. */
export function implementDownload<Input extends z.ZodObject>(
  definition: DownloadDefinition<Input>,
  run: (input: z.infer<Input>, context: DownloadContext) => Promise<FileToDownload>,
): DownloadImplementation {
  return { definition, run: (input, context) => run(input as z.infer<Input>, context) };
}
