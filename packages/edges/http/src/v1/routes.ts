// /api/v1, as it was released. This module is loaded by the first request for it.
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { V2 } from "@pi-controller/procedures/v1";
import type * as z from "zod";
import type { RevisionComponents } from "../routes/revisions.ts";
import type { RawRequest, Route } from "../routes/route.ts";
import { adaptedRoutes } from "./adapter.ts";
import { deviceAdapters } from "./devices.ts";
import { rightsAdapters } from "./rights.ts";
import { ruleAdapters } from "./rules.ts";

interface Components extends RevisionComponents {
  /** Builds the OpenAPI document of some routes. */
  readonly describe: (routes: readonly Route[]) => Promise<unknown>;
}

/** Adapts a member's routes. */
export function v1Routes(
  routes: readonly Route[],
  { describe, ...components }: Components,
): readonly Route[] {
  async function read<Output extends z.ZodType>(
    request: RawRequest,
    definition: ProcedureDefinition<z.ZodObject, Output>,
  ): Promise<z.output<Output>> {
    const { peek } = await import("../routes/revisions.ts");
    return (await peek(components, definition, request)).output as z.output<Output>;
  }
  let document: Promise<unknown> | undefined;
  const withOwnDocument = (route: Route): Route => ({
    ...route,
    async answer() {
      document ??= describe([...adapted, ...routes.filter(({ path }) => !path.startsWith(V2))]);
      return { status: 200, body: await document };
    },
  });
  const adapters = { ...deviceAdapters(read), ...ruleAdapters(read), ...rightsAdapters };
  const adapted: readonly Route[] = adaptedRoutes(routes, adapters).map((route) =>
    route.operationId === "getOpenApi" ? withOwnDocument(route) : route,
  );
  return adapted;
}
