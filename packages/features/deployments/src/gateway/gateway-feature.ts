import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { encodeJson } from "@pi-controller/mesh";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import type { DeploymentsComponents } from "../ports.ts";
import type { NodeFigures } from "./call-figures.ts";
import { CALL_METHOD, FIGURES_METHOD } from "./names.ts";
import { gatewayRelays } from "./relays.ts";

export interface GatewayFeature extends Required<Pick<Feature, "metrics" | "relays">> {
  readonly service: Service;
  /** The counters of the calls that this node has delivered. */
  readonly ownFigures: () => NodeFigures;
  /** See `CallGateway.watchReplicas`. */
  readonly watchReplicas: () => Promise<void>;
}

/** The part of the gateway that every peer has from its start: routes and handlers that load the rest when they are used. */
export function gatewayFeature(
  { bootEpoch, network, ownNode }: Pick<DeploymentsComponents, "bootEpoch" | "network" | "ownNode">,
  components: () => Promise<DeploymentsComponents>,
): GatewayFeature {
  const gateway = new LazyService("call gateway", async () => {
    const { CallGateway } = await import("./call-gateway.ts");
    return new CallGateway(await components());
  });
  const ownFigures = (): NodeFigures => ({ bootEpoch, functions: gateway.loaded?.meter.figures() ?? [] });
  const handlers = new Subscriptions();
  return {
    relays: gatewayRelays(() => gateway.load()),
    metrics: () => gateway.loaded?.meter.metrics(ownNode.get()?.cluster.id ?? "") ?? [],
    ownFigures,
    watchReplicas: async () => (await gateway.load()).watchReplicas(),
    service: {
      name: gateway.name,
      async start() {
        await gateway.start();
        handlers.add(
          network.handle(CALL_METHOD, async (request) => (await gateway.load()).receive(request)),
          network.handle(FIGURES_METHOD, async () => encodeJson(ownFigures())),
        );
      },
      async stop() {
        handlers.end();
        await gateway.stop();
      },
    },
  };
}
