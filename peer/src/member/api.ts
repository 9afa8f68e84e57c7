import type { Gateway } from "@pi-controller/access";
import { type Api, createApi, type PeerProtocol } from "@pi-controller/http";
import { sessionStatusSchema } from "@pi-controller/schema";
import type { EventLog } from "@pi-controller/telemetry";
import type { Config } from "../config/config.ts";
import type { PeerContext } from "../context.ts";
import type { OwnHost } from "../machine/host.ts";
import { apiOptions } from "../network/api-options.ts";
import { addressRateLimits } from "../network/rate-limits.ts";
import type { SpillFiles } from "../storage/spill-files.ts";
import type { MemberCore } from "./core.ts";
import type { MemberPorts } from "./feature-ports.ts";
import { healthOf, type Phase, storageProblem } from "./health.ts";
import { namedFilters, namedKinds } from "./named-kinds.ts";
import type { MemberSecurity } from "./security.ts";
import type { DiskRefusal } from "./storage.ts";
import { userSocketOf } from "./user-socket.ts";

export interface MemberApiComponents {
  readonly context: PeerContext;
  readonly core: MemberCore<MemberSecurity, MemberPorts>;
  readonly gateway: Gateway;
  readonly eventLog: EventLog;
  readonly host: OwnHost;
  readonly disk: DiskRefusal | undefined;
  readonly spillFiles: SpillFiles;
  readonly phase: () => Phase;
  readonly peerProtocols: () => readonly PeerProtocol[];
}

/** Creates a member's HTTP edge, which serves the API and the web UI. Opens no sockets. */
export function createMemberApi(config: Config, components: MemberApiComponents): Api {
  const { core, disk, eventLog, gateway, host, peerProtocols, phase, spillFiles } = components;
  const { component, env, log, memory, ownCertificates, version } = components.context;
  const { documents, features, ports, roster, security, trust } = core;
  const { deviceReferences } = ports;
  const health = {
    documents,
    self: () => security.useCases.status(undefined).node,
    roster,
    trust,
    host,
    disk,
    spillFiles,
    features,
  };
  const shared = {
    gateway,
    procedures: deviceReferences.translate(core.procedures),
    events: eventLog,
    pinEvents: ports.pinEvents,
    health: () => healthOf(health, phase()),
    onTrustChange(this: void, listener: () => void) {
      const subscriptions = [
        trust.observe(listener),
        security.observeLogouts(listener),
        ports.observeTablets(listener),
      ];
      return () => {
        for (const unsubscribe of subscriptions) unsubscribe();
      };
    },
  };
  return createApi(
    {
      ...component("api"),
      ...shared,
      identity: ports.identity,
      installation: ports.installation,
      recovery: ports.recovery,
      security: {
        ...security.useCases,
        status: (principal) => ({
          ...deviceReferences.withNames(sessionStatusSchema, security.useCases.status(principal)),
          storage: storageProblem(health),
        }),
      },
      downloads: features
        .flatMap(({ downloads = [] }) => downloads)
        .map((download) => deviceReferences.translateDownload(download)),
      uploads: features.flatMap(({ uploads = [] }) => uploads),
      acceptKeyedReport: ports.acceptKeyedReport,
      relays: features.flatMap(({ relays = [] }) => relays),
      metrics: {
        collectors: features.flatMap(({ metrics = [] }) => metrics),
        members: () => core.nodes.all().filter(({ kind }) => kind === "peer"),
        isCaughtUp: core.isCaughtUp,
      },
      namedKinds: namedKinds({ ports, roster, security: security.useCases, trust }),
      namedFilters: namedFilters({ eventLog, ports, security: security.useCases }),
      openTunnel: ports.openTunnel,
      peerProtocols,
      tls: security.certificates,
      ownCertificates,
      async loadGrpc(port) {
        const { GrpcEdge } = await import("@pi-controller/grpc");
        return new GrpcEdge({
          ...component("api"),
          ...shared,
          port,
          self: security.useCases.status(undefined).node,
        });
      },
      readOpenApi: async () => (await import("./built-files.ts")).readBuilt("openapi", "v2.json"),
      readClient: async (fileName) => (await import("./built-files.ts")).readBuilt("clients", fileName),
      protoFiles: async () => (await import("@pi-controller/grpc/proto-files")).protoFiles,
    },
    {
      ...apiOptions(config, { version, hostNames: () => security.hostNames() }),
      reservedHostNames: security.names.reservedHostNames,
      limits: { ...memory.apiLimits, ...addressRateLimits(config) },
      userSocket: userSocketOf(config, env["RUNTIME_DIRECTORY"], log.component("api")),
    },
  );
}
