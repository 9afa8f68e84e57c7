import type { Gateway } from "@pi-controller/access";
import * as z from "zod";
import { hostNameOf } from "../http/host-check.ts";
import type { Exporter } from "../prometheus/exporter.ts";
import { type Route, route } from "./route.ts";

export type LoadExporter = () => Promise<Pick<Exporter, "scrape" | "targets">>;

/** The routes for Prometheus. */
export function metricsRoutes(loadExporter: LoadExporter, gateway: Pick<Gateway, "contextOf">): Route[] {
  const shared = { method: "GET", access: { verb: "get", resource: "metrics" }, tag: "peer" } as const;
  return [
    route({
      ...shared,
      path: "/metrics",
      operationId: "getPrometheusMetrics",
      summary: "Get this node's Prometheus metrics",
      description:
        "One node also serves those of the whole mesh. Metrics that need a right that you lack are left out.",
      query: z.object({
        node: z.string().max(128).optional().describe("Fail unless the node has this name"),
      }),
      answers: {
        200: { description: "Text format 0.0.4", body: "text/plain; version=0.0.4; charset=utf-8" },
      },
      errors: ["NOT_FOUND"],
      handle: async ({ caller, query }) => ({
        status: 200,
        body: await (await loadExporter()).scrape(gateway.contextOf(caller), query.node),
      }),
    }),
    route({
      ...shared,
      path: "/metrics/targets",
      operationId: "listPrometheusTargets",
      summary: "List all nodes for Prometheus' HTTP service discovery",
      answers: {
        200: {
          description: "A target group for each node, whether it is up or not",
          body: z.array(z.object({ targets: z.array(z.string()), labels: z.record(z.string(), z.string()) })),
        },
      },
      handle: async ({ rawHeaders }) => ({
        status: 200,
        body: (await loadExporter()).targets(hostNameOf(rawHeaders.host ?? "")),
      }),
    }),
  ];
}
