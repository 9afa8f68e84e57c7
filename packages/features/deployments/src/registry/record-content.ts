// The JSON text of the registry's records.
import type { CallContext } from "@pi-controller/procedures";
import type { Logger } from "@pi-controller/runtime";
import { parseInput, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import type { SignedRecord } from "./records.ts";

/** Who signed a value, and when. */
export const authorShape = { createdBy: z.string(), createdAtMs: z.int().min(0).max(Date.UTC(9999, 0)) };

export type Signer = Pick<CallContext, "requester" | "signIntent">;

/** @throws MeshError INVALID_ARGUMENT if nodes could not read the value back */
export function textOf<T>(schema: z.ZodType<T>, value: T): string {
  return JSON.stringify(parseInput(schema, value, "record"));
}

/** Creates a function that parses each record once. It returns undefined for one that this release cannot read. */
export function contentReader<T>(
  schema: z.ZodType<T>,
  logger: Logger,
): (record: SignedRecord) => T | undefined {
  const contents = new WeakMap<SignedRecord, T | undefined>();
  return (record) => {
    if (!contents.has(record)) {
      const { data, error } = schema.safeParse(parseJson(record.text));
      if (error !== undefined)
        logger.warn(
          { reason: z.prettifyError(error) },
          "Ignoring a package or deployment in an unknown format",
        );
      contents.set(record, data);
    }
    return contents.get(record);
  };
}
