import type * as z from "zod";
import type { CallContext } from "./call-context.ts";
import type { Named, ProcedureDefinition, Right } from "./procedure.ts";

/** A procedure that returns a file too large for memory. HTTP only, and never forwarded. */
export interface DownloadDefinition<Input extends z.ZodObject = z.ZodObject>
  extends Pick<ProcedureDefinition<Input>, "name" | "summary" | "description"> {
  /** The fields of path and query. Strings only. */
  readonly input: Input;
  readonly right: Right;
  readonly http: { readonly method: "GET"; readonly path: string };
  /** Such as `application/octet-stream`. */
  readonly mediaType: string;
}

export interface FileToDownload {
  /** The name under which browsers save it: ASCII without quotes. */
  readonly fileName: string;
  /** Undefined if the file is made while it is sent. */
  readonly bytes: number | undefined;
  /** Read once. An error before the first byte is sent to the client; a later one closes the connection. */
  readonly content: AsyncIterable<Uint8Array>;
}

/** The request's context. Its signal aborts when the client no longer wants the file. */
export type DownloadContext = CallContext & { readonly signal: AbortSignal };

export interface DownloadImplementation {
  readonly definition: DownloadDefinition;
  /** @param input already parsed by the definition's schema */
  run(input: unknown, context: DownloadContext): Promise<FileToDownload>;
}

/** Defines a download. Safe to import in a browser. */
export function downloadProcedure<Name extends string, Input extends z.ZodObject>(
  definition: DownloadDefinition<Input> & Named<Name>,
): DownloadDefinition<Input> & Named<Name> {
  return Object.freeze({ ...definition });
}

/** Binds a download to its handler, which receives parsed input after the right was checked. */
export function implementDownload<Input extends z.ZodObject>(
  definition: DownloadDefinition<Input>,
  run: (input: z.infer<Input>, context: DownloadContext) => Promise<FileToDownload>,
): DownloadImplementation {
  return { definition, run: (input, context) => run(input as z.infer<Input>, context) };
}
