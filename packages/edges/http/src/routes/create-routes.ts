import type { Readable } from "node:stream";
import type { Gateway, SecurityUseCases } from "@pi-controller/access";
import type { Procedures } from "@pi-controller/procedures";
import type { DownloadImplementation } from "@pi-controller/procedures/download";
import type { RelayImplementation } from "@pi-controller/procedures/relay";
import type { UploadImplementation } from "@pi-controller/procedures/upload";
import { type Health, MeshError } from "@pi-controller/schema";
import type { AcceptKeyedReport } from "@pi-controller/schema/payload";
import type { Caller } from "../access/caller.ts";
import type { PeerProtocol } from "../access/route-access.ts";
import type { EventReader } from "../stream/event-streams.ts";
import { clientRoute, type ReadClient } from "./client-route.ts";
import type { ListedRoute } from "./deferred-route.ts";
import {
  enrolmentRoutes,
  type InstallationPort,
  identityRoutes,
  installationRoutes,
  type OwnIdentityPort,
} from "./enrolment-routes.ts";
import { downloadRoute, uploadRoute } from "./file-routes.ts";
import { invitationRoutes } from "./invitation-routes.ts";
import { type LoadExporter, metricsRoutes } from "./metrics-routes.ts";
import { certificateRoutes, healthAccess, healthRoutes, peerRoutes } from "./peer-routes.ts";
import { procedureRoutes } from "./procedure-routes.ts";
import { protoRoutes } from "./proto-routes.ts";
import { type RecoveryPort, recoveryRoute } from "./recovery-route.ts";
import { relayRoutes } from "./relay-routes.ts";
import { oidcRoutes, sessionRoutes, terminalLoginRoutes } from "./session-routes.ts";
import { type ServeStream, streamRoutes } from "./stream-routes.ts";

/** The dependencies of the routes that a mesh member serves. */
export interface RouteComponents {
  readonly events: EventReader;
  readonly health: () => Health;
  readonly security: SecurityUseCases;
  readonly gateway: Gateway;
  readonly identity: OwnIdentityPort;
  readonly installation: InstallationPort;
  readonly recovery: RecoveryPort;
  readonly downloads?: readonly DownloadImplementation[];
  readonly uploads?: readonly UploadImplementation[];
  readonly relays?: readonly RelayImplementation[];
  readonly acceptKeyedReport?: AcceptKeyedReport | undefined;
  /** The procedures of all features. */
  readonly procedures: Procedures;
  /** Loads the text of the gRPC edge's .proto files, by file name. */
  readonly protoFiles?: () => Promise<Readonly<Record<string, string>>>;
  /** Reads the OpenAPI document, as the build has written it. */
  readonly readOpenApi?: () => Promise<Buffer>;
  /** Reads the npm package of a client. */
  readonly readClient?: ReadClient;
  /** The request methods and gossip topics of this peer, for the inventory. */
  readonly peerProtocols?: () => readonly PeerProtocol[];
}

interface RouteOptions {
  readonly loadExporter: LoadExporter;
  /** Left out if the routes are only described. */
  readonly serveStream?: ServeStream;
}

const notServed: ServeStream = (path) => Promise.reject(new MeshError("NOT_FOUND", `${path} not found`));

/** Lists all routes of a member. The router, the OpenAPI document and the inventory all read this list. */
export function createRoutes(components: RouteComponents, options: RouteOptions): readonly ListedRoute[] {
  const { gateway, health, security, procedures } = components;
  const maySeeChecks = ({ principal }: Caller) =>
    principal !== undefined && security.authorize(principal, healthAccess) === undefined;
  const openApi = () => loadOpenApi(components);
  return [
    // First, because the router searches in order, and these get the most requests.
    ...relayRoutes(components.relays ?? [], gateway),
    // Before those of procedures, where /pins/{id} would match /pins/changes.
    ...streamRoutes(procedures.definitions, options.serveStream ?? notServed),
    ...procedureRoutes(procedures, gateway),
    ...peerRoutes(openApi),
    ...metricsRoutes(options.loadExporter, gateway),
    ...protoRoutes(components.protoFiles ?? (async () => ({}))),
    clientRoute(components.readClient),
    ...healthRoutes(health, maySeeChecks),
    ...sessionRoutes(security),
    ...invitationRoutes(security.invitations),
    ...terminalLoginRoutes(security.terminalLogins),
    recoveryRoute(components.recovery),
    ...oidcRoutes(security),
    ...enrolmentRoutes(security.enrolment),
    ...identityRoutes(components.identity),
    ...installationRoutes(components.installation),
    ...certificateRoutes(security.certificates),
    ...(components.downloads ?? []).map((download) => downloadRoute(download, gateway)),
    ...(components.uploads ?? []).map((upload) => uploadRoute(upload, gateway)),
  ];
}

/** Completes a member's routes with those that are derived for resources. */
export async function loadWithResources(
  routes: readonly ListedRoute[],
  components: Pick<RouteComponents, "gateway" | "procedures">,
): Promise<readonly ListedRoute[]> {
  return (await import("../resources/routes.ts")).withResources(routes, components);
}

/** @throws MeshError UNIMPLEMENTED if this peer has no OpenAPI document */
async function loadOpenApi({ readOpenApi, security }: RouteComponents): Promise<Readable> {
  const { servedDocument } = await import("../openapi/served-document.ts");
  return servedDocument(await readOpenApi?.(), security.status(undefined).node);
}
