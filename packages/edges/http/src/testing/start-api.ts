import { Gateway, type GatewayLimits } from "@pi-controller/access";
import { collectNodeMetrics } from "@pi-controller/nodes";
import { MemoryNodes } from "@pi-controller/nodes/testing";
import { collectPinMetrics, type GpioUseCases } from "@pi-controller/pins";
import { MemoryGpio } from "@pi-controller/pins/testing";
import type { Implementation, Procedures } from "@pi-controller/procedures";
import type { DownloadImplementation } from "@pi-controller/procedures/download";
import type { RelayImplementation } from "@pi-controller/procedures/relay";
import type { UploadImplementation } from "@pi-controller/procedures/upload";
import {
  type Clock,
  Emitter,
  type Logger,
  seededRandom,
  silentLogger,
  stopAll,
  systemClock,
} from "@pi-controller/runtime";
import type { Health } from "@pi-controller/schema";
import { onTestFinished } from "vitest";
import { type Api, createApi } from "../create-api.ts";
import { createSetupApi } from "../create-setup-api.ts";
import type { SecureContextSource } from "../http/tls.ts";
import type { ApiOptions } from "../options.ts";
import type { MetricsSources } from "../prometheus/exporter.ts";
import { memorySetup } from "./memory-acts.ts";
import { MemoryEvents } from "./memory-events.ts";
import { memoryIdentity } from "./memory-identity.ts";
import { memoryInstallation } from "./memory-installation.ts";
import { MemoryPinEvents } from "./memory-pin-events.ts";
import { memoryProcedures } from "./memory-procedures.ts";
import { bearerOf, MemorySecurity, type UserName } from "./memory-security.ts";

export interface TestApi {
  readonly api: Api;
  readonly url: string;
  readonly nodes: MemoryNodes;
  readonly events: MemoryEvents;
  readonly pinEvents: MemoryPinEvents;
  readonly security: MemorySecurity;
  readonly gpio: MemoryGpio;
  readonly gateway: Gateway;
  readonly procedures: Procedures;
  /** Sends requests as an admin, unless they have their own credentials. */
  readonly fetch: typeof fetch;
  /** Signals that rights have changed. */
  readonly changeTrust: () => void;
}

interface Setting extends Partial<ApiOptions> {
  readonly limits?: NonNullable<ApiOptions["limits"]> & Partial<GatewayLimits>;
  readonly nodeCount?: number;
  readonly events?: MemoryEvents;
  /** Replaces the in-memory pins. */
  readonly pins?: GpioUseCases;
  readonly health?: () => Health;
  readonly clock?: Clock;
  readonly logger?: Logger;
  readonly tls?: SecureContextSource;
  readonly downloads?: readonly DownloadImplementation[];
  readonly uploads?: readonly UploadImplementation[];
  readonly relays?: readonly RelayImplementation[];
  readonly metrics?: Partial<MetricsSources>;
  /** Added to the procedures that every test has. */
  readonly more?: readonly Implementation[];
}

export const asUser = (name: UserName) => ({ authorization: `Bearer ${bearerOf(name)}` });

/** Starts a real server on a free loopback port, and stops it when the test ends. */
export async function startApi(setting: Setting = {}): Promise<TestApi> {
  const {
    nodeCount = 5,
    events = new MemoryEvents(),
    health = () => ({ live: true, ready: true, checks: [] }),
    clock = systemClock(),
    logger = silentLogger,
    tls,
    pins,
    downloads = [],
    uploads = [],
    relays = [],
    more = [],
    metrics,
    ...options
  } = setting;
  const nodes = new MemoryNodes(nodeCount);
  const security = new MemorySecurity();
  const gpio = new MemoryGpio();
  const pinEvents = new MemoryPinEvents();
  const trust = new Emitter<void>((error) => {
    throw error;
  });
  const inventory = () => api.inventory();
  const procedures = memoryProcedures({ nodes, events, security, gpio: pins ?? gpio, more, inventory });
  const gateway = new Gateway({ security, procedures, clock }, options.limits);
  const api: Api = createApi(
    {
      metrics: {
        collectors: [
          (scrape) => collectNodeMetrics(nodes.mesh(), scrape),
          (scrape) => collectPinMetrics({ reservations: [], isStopped: false }, scrape),
        ],
        members: () => nodes.list({ limit: nodeCount, sort: "name" }).items,
        isCaughtUp: () => true,
        ...metrics,
      },
      events,
      pinEvents: pinEvents.subscribe,
      health,
      security,
      identity: memoryIdentity,
      installation: memoryInstallation,
      recovery: { recover: async () => ({ userName: "ada" }) },
      protoFiles: async () => ({ "common.proto": 'syntax = "proto3";\n' }),
      readClient: async (fileName) => Buffer.from(fileName),
      readOpenApi: async () => Buffer.from('{"openapi":"3.1.1"}'),
      downloads,
      uploads,
      relays,
      gateway,
      procedures,
      onTrustChange: (listener) => trust.on(listener),
      peerProtocols: () => [{ protocol: "request", name: "documents.sync", access: "member" }],
      ...(tls === undefined ? {} : { tls }),
      clock,
      random: seededRandom(1),
      logger,
    },
    { host: "127.0.0.1", port: 0, version: "0.1.0", ...options },
  );
  await api.start(new AbortController().signal);
  onTestFinished(() => stopAll([gateway, api]));
  const changeTrust = () => trust.emit();
  return {
    api,
    url: api.url(),
    nodes,
    events,
    pinEvents,
    security,
    gpio,
    gateway,
    procedures,
    fetch: fetchAs("ada"),
    changeTrust,
  };
}

/** A `fetch` that authenticates as this user, unless the request has its own credentials. */
export function fetchAs(name: UserName): typeof fetch {
  return (input, init = {}) => {
    const headers = new Headers(init.headers);
    if (!headers.has("authorization")) headers.set("authorization", `Bearer ${bearerOf(name)}`);
    return fetch(input, { ...init, headers });
  };
}

/** Like `startApi`, for an unclaimed node. */
export async function startSetupApi({
  tls,
  ...options
}: Partial<ApiOptions> & Pick<Setting, "tls"> = {}): Promise<string> {
  const api = createSetupApi(
    { setup: memorySetup(), tls, clock: systemClock(), random: seededRandom(1), logger: silentLogger },
    { host: "127.0.0.1", port: 0, version: "0.1.0", ...options },
  );
  await api.start(new AbortController().signal);
  onTestFinished(() => api.stop());
  return api.url();
}
