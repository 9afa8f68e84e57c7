import { allPages, type Caller, type Page } from "@pi-controller/cli-kit";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { optionsOf } from "./features.ts";

/** Calls a procedure. Returns all pages of a list, unless the input asks for one page. @throws MeshError as `Client.call` */
export async function callWhole(
  client: Caller,
  procedure: ProcedureDefinition,
  input: Readonly<Record<string, unknown>>,
): Promise<unknown> {
  const { shape } = procedure.input;
  const isPaged = "cursor" in shape && "limit" in shape && optionsOf(procedure.name).newestPageOnly !== true;
  if (!isPaged || input["cursor"] !== undefined || input["limit"] !== undefined) {
    return client.call(procedure, input);
  }
  return allPages(async (query) => (await client.call(procedure, { ...input, ...query })) as Page);
}
