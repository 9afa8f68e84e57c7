import type { OpenTunnel } from "@pi-controller/feature";
import { family } from "@pi-controller/feature/metrics";
import { type Service, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { type Inventory, MeshError, type NodeId } from "@pi-controller/schema";
import { auditRequests, requireAccess } from "./access/access-middleware.ts";
import { PageLinks } from "./access/page-links.ts";
import { createEdge, type EdgeBasics } from "./http/edge.ts";
import { createRequestFilter } from "./http/request-filter.ts";
import type { LoadGrpc } from "./http2/grpc-handover.ts";
import { type NamedFilter, type NamedKind, Names } from "./names/names.ts";
import { type ApiOptions, settingsOf } from "./options.ts";
import type { Exporter, MetricsSources } from "./prometheus/exporter.ts";
import { EventCounter, peerMetrics, processMetrics, RequestMetrics } from "./prometheus/peer-metrics.ts";
import { createRoutes, loadWithResources, type RouteComponents } from "./routes/create-routes.ts";
import { built } from "./routes/deferred-route.ts";
import { isOAuthPath, mcpRoute, noOAuth } from "./routes/mcp-route.ts";
import { reportRoute } from "./routes/peer-routes.ts";
import { V1 } from "./routes/second-paths.ts";
import { pageLinkRoute } from "./routes/session-routes.ts";
import type { ServeStream } from "./routes/stream-routes.ts";
import { channelSources } from "./stream/channel-sources.ts";
import { type EventSources, eventStreams } from "./stream/event-streams.ts";
import { handshakes } from "./stream/handshakes.ts";
import { procedureStreams } from "./stream/procedure-streams.ts";
import { type OneWaySource, type StreamSockets, streamSockets } from "./stream/stream-sockets.ts";
import { uiFiles } from "./ui/ui-files.ts";

interface ApiComponents extends RouteComponents, EdgeBasics, EventSources {
  /** Calls back when rights have changed, so that streams that are no longer allowed end at once. */
  readonly onTrustChange?: (listener: () => void) => Unsubscribe;
  /** What `/metrics` serves, besides the figures of this edge. */
  readonly metrics?: MetricsSources;
  /** Loads the gRPC edge for its first call. */
  readonly loadGrpc?: LoadGrpc | undefined;
  /** The objects whose names are accepted in place of their ids. */
  readonly namedKinds?: readonly NamedKind[];
  readonly namedFilters?: readonly NamedFilter[];
  readonly openTunnel?: OpenTunnel | undefined;
}

export interface Api extends Service {
  /** Such as `http://127.0.0.1:8080`. @throws MeshError FAILED_PRECONDITION before the start */
  url(): string;
  /** Every entry point of this peer, with the right that it needs. */
  inventory(): Promise<Inventory>;
}

const NO_METRICS: MetricsSources = { collectors: [], members: () => [], isCaughtUp: () => false };

/** Creates a member's HTTP edge: REST, WebSockets and the web UI on one port. */
export function createApi(components: ApiComponents, options: ApiOptions): Api {
  const {
    clock,
    events,
    gateway,
    logger,
    metrics = NO_METRICS,
    onTrustChange,
    procedures,
    random,
    security,
  } = components;
  const settings = settingsOf(options);
  let self: NodeId | undefined;
  const node = () => (self ??= security.status(undefined).node);
  const requestFilter = createRequestFilter(components, settings);
  const eventSource = eventStreams(components, node);
  const oneWay = [eventSource, ...procedureStreams(procedures, gateway)];
  const sources = [...oneWay, ...channelSources({ ...components, node })];
  const names = new Names(components.namedKinds ?? [], components.namedFilters ?? []);
  const streams = streamSockets({ sources, names, clock, logger }, settings.limits);
  const requests = new RequestMetrics();
  const eventCounter = new EventCounter();
  const edgeMetrics = () => [
    ...requests.collect(),
    eventCounter.collect(),
    family(peerMetrics.eventStreams, streams.size(eventSource.path)),
    ...processMetrics(),
  ];
  let exporter: Exporter | undefined;
  async function loadExporter(): Promise<Exporter> {
    const loaded = await import("./prometheus/exporter.ts");
    return (exporter ??= new loaded.Exporter({
      ...metrics,
      collectors: [...metrics.collectors, edgeMetrics],
      streamsOf: ({ http }) => (http === undefined ? 0 : streams.size(http.path)),
      self: node(),
      logger,
    }));
  }
  const links = new PageLinks(clock);
  const serveStream = streamServer({ ...components, streams }, oneWay);
  const routes = [
    ...createRoutes(components, { loadExporter, serveStream }),
    // The OpenAPI document leaves these out: MCP describes itself, links are for the web UI, and report URLs for devices.
    mcpRoute({ gateway, clock, logger, version: options.version }),
    pageLinkRoute(links),
    ...(components.acceptKeyedReport === undefined ? [] : [reportRoute(components.acceptKeyedReport)]),
  ];
  const isStopping = (): boolean => edge.isStopping();
  const edge = createEdge(
    {
      ...components,
      requestFilter,
      routes,
      loadResourceRoutes: () => loadWithResources(routes, components),
      audit: auditRequests(gateway),
      access: requireAccess({ gateway, links, names, node }),
      metrics: requests,
      ui: uiFiles(options.uiDirectory),
      node,
      recheck({ principal }) {
        const objection = principal && gateway.objection(principal);
        if (objection !== undefined) throw objection;
      },
      unknownPath,
      isReserved: isOAuthPath,
      onUpgrade: handshakes({ requestFilter, gateway, node, streams, isStopping, random, logger }),
    },
    settings,
  );
  const subscriptions = new Subscriptions();
  return {
    name: "api",
    async start(signal) {
      subscriptions.add(
        events.observe(() => eventSource.wake()),
        events.observe(({ event }) => eventCounter.count(event.type)),
      );
      if (onTrustChange !== undefined) subscriptions.add(onTrustChange(streams.recheck));
      await edge.start(signal);
    },
    async stop() {
      subscriptions.end();
      await Promise.all([streams.stop(), edge.stop()]);
    },
    url: () => edge.url(),
    async inventory() {
      const { inventoryOf } = await import("./access/inventory.ts");
      return inventoryOf(
        (await loadWithResources(routes, components)).map(built),
        sources,
        components.peerProtocols?.() ?? [],
      );
    },
  };
}

function unknownPath(path: string): MeshError {
  if (isOAuthPath(path)) return noOAuth();
  return new MeshError("NOT_FOUND", `${path} not found${path.startsWith(V1) ? ". The API is /api/v2" : ""}`);
}

/** Serves sources as server-sent events, and loads that code on first use. */
function streamServer(
  components: ApiComponents & { readonly streams: StreamSockets },
  sources: readonly OneWaySource[],
): ServeStream {
  return async (path, request) => {
    const source = sources.find((each) => each.path === path);
    if (source === undefined) throw new MeshError("NOT_FOUND", `${path} not found`);
    return (await import("./stream/server-sent-events.ts")).serveEvents(components, source, request);
  };
}
