import { nestedKey, type ProcedureDefinition, takesKey } from "@pi-controller/procedures";
import { idempotencyKeySchema, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import type { RawRequest } from "./route.ts";
import { routeAliases } from "./route-names.ts";

const headerSchema = z.object({ "Idempotency-Key": idempotencyKeySchema });

/**
 * Returns the idempotency key of a call, or undefined if the request has none or the procedure takes none.
 *
 * @throws MeshError INVALID_ARGUMENT naming `Idempotency-Key`
 */
export function idempotencyKeyOf(
  definition: ProcedureDefinition,
  { call, idempotencyKey: header, ifMatch = "" }: Pick<RawRequest, "call" | "idempotencyKey" | "ifMatch">,
  input: unknown,
): string | undefined {
  if (header === undefined || !takesKey(definition)) return undefined;
  const { name, idempotency } = definition;
  const alias = routeAliases[name];
  const key = alias?.acceptsAnyKey === true ? header : parseKey(header);
  if (alias === undefined || idempotency === "handler") return key;
  // Released programs may send one key with different requests to these routes, so a key only matches an identical request.
  return nestedKey(key, { name, input: call?.asSent ?? [input, ifMatch] });
}

function parseKey(header: string): string {
  // draft-ietf-httpapi-idempotency-key-header quotes the key; most programs do not.
  const key = /^\s*"([^"]*)"\s*$/.exec(header)?.[1] ?? header;
  return parseInput(headerSchema, { "Idempotency-Key": key }, "header")["Idempotency-Key"];
}
