import type { Health, MeshError } from "@pi-controller/schema";
import { strangersOnly } from "./access/access-middleware.ts";
import type { Api } from "./create-api.ts";
import { createEdge, type EdgeBasics } from "./http/edge.ts";
import { HttpRejection } from "./http/problem.ts";
import { createRequestFilter } from "./http/request-filter.ts";
import { type ApiOptions, settingsOf, setupLimits } from "./options.ts";
import { RequestMetrics } from "./prometheus/peer-metrics.ts";
import { healthRoutes } from "./routes/peer-routes.ts";
import { setupRoutes, type UnclaimedUseCases } from "./routes/setup-routes.ts";
import { uiFiles } from "./ui/ui-files.ts";

interface SetupApiComponents extends EdgeBasics {
  readonly setup: UnclaimedUseCases;
  /** Defaults to live and ready. */
  readonly health?: () => Health;
}

/** A member's paths outside `/api` that do not belong to the UI. */
const MEMBER_PATHS: readonly string[] = ["/mcp", "/metrics", "/metrics/targets", "/root.pem", "/root.crt"];

/** Creates the HTTP edge of an unclaimed node. It serves only the set-up routes and the UI. */
export function createSetupApi(components: SetupApiComponents, options: ApiOptions): Omit<Api, "inventory"> {
  const { setup } = components;
  const health = components.health ?? (() => ({ live: true, ready: true, checks: [] }));
  const settings = settingsOf({ ...options, limits: { ...setupLimits, ...options.limits } });
  const routes = [...setupRoutes({ setup }), ...healthRoutes(health, () => false)];
  const edge = createEdge(
    {
      ...components,
      requestFilter: createRequestFilter(components, settings),
      routes,
      access: strangersOnly(),
      metrics: new RequestMetrics(),
      ui: uiFiles(options.uiDirectory),
      node: () => setup.status().node,
      recheck: () => undefined,
      unknownPath: notSetUp,
      isReserved: (path) => MEMBER_PATHS.includes(path),
      onUpgrade() {
        throw notSetUp();
      },
    },
    settings,
  );
  return {
    name: "setup-api",
    start: (signal) => edge.start(signal),
    stop: () => edge.stop(),
    url: () => edge.url(),
  };
}

/** 403 instead of the usual 412, because no change to the request would help. */
function notSetUp(): MeshError {
  return new HttpRejection(
    403,
    "FAILED_PRECONDITION",
    "This node is not set up yet",
    {},
    { reason: "NOT_SET_UP" },
  );
}
