// /api/v1, as it was released. This module is loaded by the first request for it.
import type { Gateway } from "@pi-controller/access";
import type { Procedures } from "@pi-controller/procedures";
import { V2 } from "@pi-controller/procedures/v1";
import type { Route } from "../routes/route.ts";
import { adaptedRoutes, type Peek } from "./adapter.ts";
import { deviceAdapters } from "./devices.ts";
import { rightsAdapters } from "./rights.ts";
import { ruleAdapters } from "./rules.ts";

interface Components {
  readonly gateway: Pick<Gateway, "contextOf">;
  readonly procedures: Pick<Procedures, "call">;
  /** Builds the OpenAPI document of some routes. */
  readonly describe: (routes: readonly Route[]) => Promise<unknown>;
}

/** Adapts a member's routes. */
export function v1Routes(
  routes: readonly Route[],
  { describe, gateway, procedures }: Components,
): readonly Route[] {
  const peek: Peek = ({ caller, params }, definition) => {
    const context = gateway.contextOf(caller);
    const { userId, userName } = context.requester;
    const requester = { userId, userName, refusal: () => undefined };
    return procedures.call(definition, params, { ...context, requester });
  };
  let document: Promise<unknown> | undefined;
  const withOwnDocument = (route: Route): Route => ({
    ...route,
    async answer() {
      document ??= describe([...adapted, ...routes.filter(({ path }) => !path.startsWith(V2))]);
      return { status: 200, body: await document };
    },
  });
  const adapters = { ...deviceAdapters(peek), ...ruleAdapters(peek), ...rightsAdapters };
  const adapted: readonly Route[] = adaptedRoutes(routes, adapters).map((route) =>
    route.operationId === "getOpenApi" ? withOwnDocument(route) : route,
  );
  return adapted;
}
