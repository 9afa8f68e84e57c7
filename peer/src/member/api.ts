import type { Gateway } from "@pi-controller/access";
import { type Api, createApi, type PeerProtocol } from "@pi-controller/http";
import type { EventLog } from "@pi-controller/telemetry";
import type { Config } from "../config/config.ts";
import type { PeerContext } from "../context.ts";
import type { OwnHost } from "../machine/host.ts";
import { apiOptions } from "../network/api-options.ts";
import type { MemberCore } from "./core.ts";
import { healthOf, type Phase, storageProblem } from "./health.ts";
import { type MemberFeature, providedBy } from "./member-feature.ts";
import type { MemberSecurity } from "./security.ts";
import type { DiskRefusal } from "./storage.ts";
import { userSocketOf } from "./user-socket.ts";

export interface MemberApiComponents {
  readonly context: PeerContext;
  readonly core: MemberCore<MemberSecurity, MemberFeature>;
  readonly gateway: Gateway;
  readonly eventLog: EventLog;
  readonly host: OwnHost;
  readonly disk: DiskRefusal | undefined;
  readonly phase: () => Phase;
  readonly peerProtocols: () => readonly PeerProtocol[];
}

/** Creates a member's HTTP edge, which serves the API and the web UI. Opens no sockets. */
export function createMemberApi(config: Config, components: MemberApiComponents): Api {
  const { core, disk, eventLog, gateway, host, peerProtocols, phase } = components;
  const { component, env, log, version } = components.context;
  const { documents, features, security, trust } = core;
  const health = { documents, trust, host, disk, features };
  return createApi(
    {
      ...component("api"),
      identity: providedBy(features, "identity"),
      installation: providedBy(features, "installation"),
      gateway,
      procedures: core.procedures,
      events: eventLog,
      health: () => healthOf(health, phase()),
      security: {
        ...security.useCases,
        status: (principal) => ({ ...security.useCases.status(principal), storage: storageProblem(health) }),
      },
      downloads: features.flatMap(({ downloads = [] }) => downloads),
      uploads: features.flatMap(({ uploads = [] }) => uploads),
      metrics: features.flatMap(({ metrics = [] }) => metrics),
      peerProtocols,
      onTrustChange: (listener) => trust.observe(listener),
      tls: security.certificates,
    },
    {
      ...apiOptions(config, { version, hostNames: () => security.hostNames() }),
      userSocket: userSocketOf(config, env["RUNTIME_DIRECTORY"], log.component("api")),
    },
  );
}
