import type { Clock, Logger, Random, Service, Unsubscribe } from "@pi-controller/runtime";
import { type Inventory, MeshError, type NodeId } from "@pi-controller/schema";
import { AccessControl } from "./access/access-control.ts";
import { accessed, audited } from "./access/access-middleware.ts";
import { AuditTrail } from "./access/audit-trail.ts";
import { inventoryOf } from "./access/route-access.ts";
import { createEdge } from "./http/edge.ts";
import { RequestFilter } from "./http/request-filter.ts";
import type { SecureContextSource } from "./http/tls.ts";
import { type ApiOptions, settingsOf } from "./options.ts";
import { nodeMetrics } from "./prometheus/node-metrics.ts";
import { EventCounter, processMetrics, RequestMetrics, streamMetrics } from "./prometheus/peer-metrics.ts";
import { prometheusText } from "./prometheus/text.ts";
import { createRoutes, type RouteComponents } from "./routes/create-routes.ts";
import { EventStreams } from "./stream/event-streams.ts";
import { handshakes } from "./stream/handshakes.ts";
import { procedureStreams } from "./stream/procedure-streams.ts";
import { StreamSockets } from "./stream/stream-sockets.ts";
import { UI_NOT_BUILT, UiFiles } from "./ui/ui-files.ts";

interface ApiComponents extends RouteComponents {
  /** Calls back after who may do what has changed: streams of those who may no longer end at once. */
  readonly onTrustChange?: (listener: () => void) => Unsubscribe;
  /** Certificate and key; without it there is plain HTTP alone, and that for this machine itself. */
  readonly tls?: SecureContextSource;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface Api extends Service {
  /** As `http://127.0.0.1:8080`. @throws MeshError FAILED_PRECONDITION before it listens */
  url(): string;
  /** All that can be asked of this peer, and who may. */
  inventory(): Inventory;
}

/** REST, WebSocket and the web UI of a member, on one port. Holds no rules of its own: they are in the use cases. */
export function createApi(components: ApiComponents, options: ApiOptions): Api {
  const { clock, events, logger, nodes, procedures, random, security, tls } = components;
  const settings = settingsOf(options);
  let self: NodeId | undefined;
  const node = () => (self ??= security.status(undefined).node);
  const requestFilter = new RequestFilter({ clock }, settings);
  const trail = new AuditTrail({ audit: security.audit, clock });
  const accessControl = new AccessControl({ security, clock, node }, settings.limits);
  const eventStreams = new EventStreams(events, node);
  const sources = [eventStreams, ...procedureStreams(procedures, security)];
  const streams = new StreamSockets({ sources, clock, logger }, settings.limits);
  const requests = new RequestMetrics();
  const eventCounter = new EventCounter();
  const metricsText = () =>
    prometheusText([
      ...nodeMetrics(nodes),
      ...requests.collect(),
      eventCounter.collect(),
      ...streamMetrics(streams),
      ...processMetrics(),
    ]);
  const routes = createRoutes(components, { version: options.version, metricsText });
  const isStopping = (): boolean => edge.isStopping;
  const edge = createEdge(
    {
      requestFilter,
      routes,
      audit: audited(trail),
      access: accessed(accessControl, node),
      metrics: requests,
      ui: new UiFiles(options.uiDirectory, UI_NOT_BUILT),
      node,
      recheck: (caller) => accessControl.recheck(caller),
      unknownPath: (path) => new MeshError("NOT_FOUND", `${path} not found`),
      isReserved: () => false,
      onUpgrade: handshakes({ requestFilter, accessControl, trail, streams, isStopping, random, logger }),
      tls,
      clock,
      random,
      logger,
    },
    settings,
  );
  let subscriptions: readonly (Unsubscribe | undefined)[] = [];
  return {
    name: "api",
    async start(signal) {
      subscriptions = [
        events.observe(() => eventStreams.wake()),
        events.observe(({ event }) => eventCounter.count(event.type)),
        components.onTrustChange?.(() => streams.recheck()),
      ];
      await edge.start(signal);
    },
    async stop() {
      for (const unsubscribe of subscriptions) unsubscribe?.();
      subscriptions = [];
      await Promise.all([streams.stop(), edge.stop()]);
      trail.flush();
    },
    url: () => edge.url(),
    inventory: () => inventoryOf(routes, sources, components.peerProtocols?.() ?? []),
  };
}
