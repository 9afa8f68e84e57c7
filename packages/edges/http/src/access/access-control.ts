import type { IncomingMessage } from "node:http";
import {
  needsLogin,
  type PresentedCredentials,
  type Principal,
  type SecurityUseCases,
  sessionExpired,
} from "@pi-controller/access";
import { accessOf, type Right } from "@pi-controller/procedures";
import { type Clock, RateLimiter } from "@pi-controller/runtime";
import { type Access, MeshError, type NodeId, requireNoWait } from "@pi-controller/schema";
import type { RequestOrigin } from "@pi-controller/trust";
import { connectionInfo } from "../http/connection-info.ts";
import type { ApiLimits } from "../options.ts";
import { type Caller, notLoggedIn, presentedCredentials } from "./caller.ts";
import { cookieNames, cookieOf } from "./cookies.ts";
import type { RouteAccess } from "./route-access.ts";

/** What a route, or a WebSocket, asks of who makes a request. */
export interface AccessDemand {
  readonly access: RouteAccess;
  /** The right that it takes instead of `access` when the query says `force=true`. */
  readonly withForce?: Right | undefined;
  /** The right to what is everybody's, on a route that is about one's own: asked for with `all=true`. */
  readonly allUsersRight?: Pick<Access, "verb" | "resource"> | undefined;
  /** Answered however much the same user has asked for lately: their own programs must not lock them out of it. */
  readonly urgent?: true | undefined;
}

interface Components {
  readonly security: Pick<SecurityUseCases, "authenticator" | "authorize">;
  readonly clock: Clock;
  /** This node; known only after the start. */
  readonly node: () => NodeId;
}

const USER_AGENT_CHARACTERS = 256;

export type AccessControl = ReturnType<typeof createAccessControl>;

/** Finds out who makes a request and whether they may: the one place for REST and WebSockets alike. */
export function createAccessControl({ security, clock, node }: Components, limits: ApiLimits) {
  const { requestsPerSecondOfUser: perSecond, requestBurstOfUser: burst, maxRateLimitedUsers } = limits;
  /** Of one user, from whatever addresses. */
  const rate = new RateLimiter({ perSecond, burst, maxSenders: maxRateLimitedUsers });

  /**
   * @returns who it is; without a principal only for a public route, where wrong credentials are none
   * @throws MeshError UNAUTHENTICATED, RESOURCE_EXHAUSTED
   */
  async function identify(
    request: IncomingMessage,
    correlationId: string,
    { access, urgent }: AccessDemand,
  ): Promise<Caller> {
    const connection = connectionInfo(request);
    const names = cookieNames(node(), connection.secure);
    const stranger = strangerOf(request, correlationId);
    const oidcState = access === "public" ? oidcStateOf(request, names.oidcState) : undefined;
    let credentials: PresentedCredentials = {};
    try {
      credentials = presentedCredentials(request.headers, names.session, connection);
      const principal = await security.authenticator.authenticate(credentials, stranger.origin);
      if (principal !== undefined && urgent !== true) limit(principal);
      if (principal === undefined && access !== "public") throw notLoggedIn();
      return { ...stranger, credentials, principal, oidcState };
    } catch (error) {
      if (!(error instanceof MeshError) || error.code !== "UNAUTHENTICATED" || access !== "public")
        throw error;
      return { ...stranger, oidcState, staleSession: credentials.session !== undefined };
    }
  }

  /** @throws MeshError PERMISSION_DENIED that says what is missing */
  function authorise(
    caller: Caller,
    demand: AccessDemand,
    params: Readonly<Record<string, string>>,
    query: Readonly<Record<string, unknown>>,
  ): void {
    const { principal } = caller;
    if (principal === undefined) return;
    if (principal.rulesAlone === true && demand.access === "authenticated") {
      if (principal.via === "unix-group") throw needsLogin();
      throw new MeshError("PERMISSION_DENIED", "This token can only be used for emergency stops");
    }
    const isForced = demand.withForce !== undefined && query["force"] === "true";
    const access = isForced ? demand.withForce : demand.access;
    if (typeof access === "object") demandRight(principal, accessOf(access, params));
    if (demand.allUsersRight !== undefined && query["all"] === "true") {
      demandRight(principal, demand.allUsersRight);
    }
  }

  /**
   * A second look once a slow request has arrived: the caller's rights must still be what they were when it began.
   *
   * @throws MeshError UNAUTHENTICATED
   */
  function recheck({ principal }: Caller): void {
    if (principal !== undefined && !security.authenticator.stillValid(principal)) throw sessionExpired();
  }

  /** Asked now and then of what goes on for long. @returns why it must end; undefined while it may go on */
  function objection(principal: Principal, access: Access): MeshError | undefined {
    if (!security.authenticator.stillValid(principal)) return sessionExpired();
    const reason = security.authorize(principal, access);
    return reason === undefined ? undefined : new MeshError("PERMISSION_DENIED", reason);
  }

  function demandRight(principal: Principal, access: Access): void {
    const reason = security.authorize(principal, access);
    if (reason !== undefined) throw new MeshError("PERMISSION_DENIED", reason);
  }

  function limit(principal: Principal): void {
    const sender = principal.userId ?? `oidc ${principal.userName}`;
    const waitMs = rate.take(sender, clock.monotonic());
    requireNoWait(waitMs, "Too many requests from this user");
  }

  return { identify, authorise, recheck, objection };
}

function oidcStateOf(request: IncomingMessage, name: string): string | undefined {
  try {
    return cookieOf(request.headers.cookie, name);
  } catch (error) {
    // The login that it belongs to fails without it, and says so.
    if (error instanceof MeshError) return undefined;
    throw error;
  }
}

/** A caller who is known only by where they ask from. */
export function strangerOf(request: IncomingMessage, correlationId: string): Caller {
  const { secure, remoteAddress, pathPrefix = "" } = connectionInfo(request);
  const origin: RequestOrigin = {
    address: remoteAddress,
    userAgent: (request.headers["user-agent"] ?? "").slice(0, USER_AGENT_CHARACTERS),
    correlationId,
  };
  return {
    principal: undefined,
    credentials: {},
    origin,
    url: `${secure ? "https" : "http"}://${request.headers.host ?? ""}${pathPrefix}`,
    secure,
    oidcState: undefined,
    staleSession: false,
  };
}
