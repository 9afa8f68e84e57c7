import { type ProcedureDefinition, takesKey } from "@pi-controller/procedures";
import { clientEpochSchema, idempotencyKeySchema, parseInput } from "@pi-controller/schema";
import * as z from "zod";

const headerSchema = z.object({ "Idempotency-Key": idempotencyKeySchema });
const epochSchema = z.object({ "Client-Epoch": clientEpochSchema });

/**
 * Returns the idempotency key of a call, or undefined if the request has none or the procedure takes none.
 *
 * @throws MeshError INVALID_ARGUMENT naming `Idempotency-Key`
 */
export function idempotencyKeyOf(
  definition: ProcedureDefinition,
  header: string | undefined,
): string | undefined {
  if (header === undefined || !takesKey(definition)) return undefined;
  // draft-ietf-httpapi-idempotency-key-header quotes the key; most programs do not.
  const key = /^\s*"([^"]*)"\s*$/.exec(header)?.[1] ?? header;
  return parseInput(headerSchema, { "Idempotency-Key": key }, "header")["Idempotency-Key"];
}

/** Like `idempotencyKeyOf`, for the header `Client-Epoch`. */
export function clientEpochOf({ isFenced }: ProcedureDefinition, header: unknown): string | undefined {
  if (header === undefined || isFenced !== true) return undefined;
  return parseInput(epochSchema, { "Client-Epoch": header }, "header")["Client-Epoch"];
}
