import type { Clock, Logger, Random, Service, Unsubscribe } from "@pi-controller/runtime";
import { type Inventory, MeshError, type NodeId } from "@pi-controller/schema";
import { AccessControl } from "./access/access-control.ts";
import { accessed, audited } from "./access/access-middleware.ts";
import { AuditTrail } from "./access/audit-trail.ts";
import { type AskedRequest, contextOf } from "./access/call-context.ts";
import { inventoryOf } from "./access/route-access.ts";
import { createRequestFilter, HttpEdge, limitsOf } from "./http/edge.ts";
import type { SecureContextSource } from "./http/tls.ts";
import type { ApiOptions } from "./options.ts";
import { NodeMetricSource } from "./prometheus/node-metrics.ts";
import { EventCounter, processMetrics, RequestMetrics } from "./prometheus/peer-metrics.ts";
import { type MetricSource, prometheusText } from "./prometheus/text.ts";
import { createRoutes, type RouteComponents } from "./routes/create-routes.ts";
import { EVENTS_PATH } from "./routes/peer-routes.ts";
import type { Route } from "./routes/route.ts";
import { EventStreams } from "./stream/event-streams.ts";
import { Handshakes } from "./stream/handshakes.ts";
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
  return new MemberApi(components, options);
}

class MemberApi implements Api {
  readonly name = "api";
  readonly #components: ApiComponents;
  readonly #streams: StreamSockets;
  readonly #eventStreams: EventStreams;
  readonly #edge: HttpEdge;
  readonly #requests = new RequestMetrics();
  readonly #eventCounter = new EventCounter();
  readonly #trail: AuditTrail;
  readonly #routes: readonly Route[];
  #node: NodeId | undefined;
  #unsubscribe: readonly Unsubscribe[] = [];

  constructor(components: ApiComponents, options: ApiOptions) {
    this.#components = components;
    const { clock, logger, random, events, procedures, security, tls } = components;
    const limits = limitsOf(options);
    const node = () => (this.#node ??= security.status(undefined).node);
    const requestFilter = createRequestFilter(clock, options);
    const trail = new AuditTrail({ audit: security.audit, clock });
    this.#trail = trail;
    const { authenticator, authorize } = security;
    const accessControl = new AccessControl(
      { authenticator, authorize, clock },
      {
        node,
        rate: {
          perSecond: limits.requestsPerSecondOfUser,
          burst: limits.requestBurstOfUser,
          maxSenders: limits.maxRateLimitedUsers,
        },
      },
    );
    const { maxStreams, maxStreamsPerAddress, streamHeartbeatMs: heartbeatMs } = limits;
    this.#eventStreams = new EventStreams({ events }, { node });
    const asking = (request: AskedRequest) => contextOf(request, security);
    this.#streams = new StreamSockets(
      { sources: [this.#eventStreams, ...procedureStreams({ procedures, asking })], clock, logger },
      { maxStreams, maxStreamsPerAddress, heartbeatMs },
    );
    const handshakes = new Handshakes(
      { requestFilter, accessControl, trail, streams: this.#streams, random, logger },
      () => this.#edge.isStopping,
    );
    this.#routes = createRoutes(components, {
      version: options.version,
      metricsText: () => this.#metricsText(),
    });
    this.#edge = new HttpEdge(
      {
        requestFilter,
        routes: this.#routes,
        audit: audited(trail),
        access: accessed(accessControl, node),
        metrics: this.#requests,
        ui: new UiFiles(options.uiDirectory, UI_NOT_BUILT),
        node,
        recheck: (caller) => accessControl.recheck(caller),
        unknownPath: (path) => new MeshError("NOT_FOUND", `${path} not found`),
        isReserved: () => false,
        onUpgrade: (request, socket, head) => handshakes.handle(request, socket, head),
        tls,
        clock,
        random,
        logger,
      },
      options,
    );
  }

  async start(signal: AbortSignal): Promise<void> {
    const { events, onTrustChange } = this.#components;
    this.#eventStreams.start();
    this.#unsubscribe = [
      events.observe(({ event }) => this.#eventCounter.count(event.type)),
      onTrustChange?.(() => this.#streams.recheck()) ?? (() => {}),
    ];
    await this.#edge.start(signal);
  }

  async stop(): Promise<void> {
    this.#edge.refuseMore();
    this.#eventStreams.stop();
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    this.#unsubscribe = [];
    await Promise.all([this.#streams.stop(), this.#edge.stop()]);
    this.#trail.flush();
  }

  url(): string {
    return this.#edge.url();
  }

  inventory(): Inventory {
    return inventoryOf(this.#routes, this.#streams.sources, this.#components.peerProtocols?.() ?? []);
  }

  #metricsText(): string {
    const sources: readonly MetricSource[] = [
      new NodeMetricSource(this.#components.nodes),
      this.#requests,
      this.#eventCounter,
      { collect: () => this.#streamFamilies() },
      processMetrics,
    ];
    return prometheusText(sources.flatMap((source) => source.collect()));
  }

  #streamFamilies() {
    const clients = (name: string, help: string, path: string) =>
      ({ name, help, type: "gauge", samples: [{ value: this.#streams.size(path) }] }) as const;
    return [
      clients("picontroller_event_streams", "Clients that follow the events", EVENTS_PATH),
      clients("picontroller_gpio_streams", "Clients that follow changes at pins", "/api/v1/gpio/changes"),
    ];
  }
}
