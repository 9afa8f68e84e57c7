import type { Socket } from "node:net";
import type { PresentedCredentials } from "@pi-controller/access";
import type { Arrival } from "@pi-controller/procedures";
import type { Clock, Logger, Random, Timer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { RequestOrigin } from "@pi-controller/trust";
import { presentedCredentials } from "../access/caller.ts";
import { strangerOf } from "../access/identify.ts";
import type { ApiLimits } from "../options.ts";
import { applyProxyHeaders, arrivalOf, connectionInfo, type RequestHead } from "./connection-info.ts";
import { correlationIdOf } from "./problem.ts";
import type { RequestFilter } from "./request-filter.ts";

/** Port: serves the connections that speak HTTP/2. */
export interface Http2Edge {
  accept(socket: Socket): void;
  /** Ends streams, and resolves when the calls in flight have finished and all connections are closed. */
  stop(): Promise<void>;
}

export type LoadHttp2Edge = (port: SharedPort) => Promise<Http2Edge>;

/** The checks that the HTTPS port shares with that edge, so that both apply the same rules and limits. */
export interface SharedPort {
  readonly limits: ApiLimits;
  /** Reads where a request comes from. Never throws, so that a refusal can be audited. */
  inspect(request: RequestHead): InspectedRequest;
  /** Runs `handle` unless too many requests are in flight. @throws MeshError RESOURCE_EXHAUSTED */
  run(handle: () => Promise<void>): Promise<void>;
}

export interface InspectedRequest {
  readonly origin: RequestOrigin;
  readonly arrival: Arrival;
  /**
   * Checks network, rate and host name, and returns the credentials.
   *
   * @throws MeshError PERMISSION_DENIED, RESOURCE_EXHAUSTED; UNAUTHENTICATED for a malformed token
   */
  admit(): PresentedCredentials;
  /** Signals that the credentials are valid. Until then, the connection is only kept for `keepAliveTimeoutMs`. */
  onAuthenticated(): void;
}

interface Components {
  readonly load: LoadHttp2Edge;
  readonly requestFilter: RequestFilter;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
}

/** How long a client may keep its half of a connection open after we have closed ours. */
const LINGER_MS = 2_000;

/** Hands HTTP/2 connections to their edge. It is loaded with the first one, because it takes several MB. */
export class Http2Handover {
  readonly #components: Components;
  readonly #limits: ApiLimits;
  /** Each closes a connection on which nobody has logged in yet. */
  readonly #loginTimers = new WeakMap<Socket, Timer>();
  #edge: Promise<Http2Edge> | undefined;

  constructor(components: Components, limits: ApiLimits) {
    this.#components = components;
    this.#limits = limits;
  }

  accept(socket: Socket): void {
    const { clock, load, logger } = this.#components;
    // Node's HTTP/2 server closes neither kind of half-open connection.
    socket.allowHalfOpen = false;
    socket.once("finish", () => {
      const timer = clock.setTimer(() => socket.destroy(), LINGER_MS);
      socket.once("close", () => timer.cancel());
    });
    // HTTP/2 has no timeout for headers, so a stranger could keep the connection by answering pings.
    const loginTimer = clock.setTimer(() => socket.destroy(), this.#limits.keepAliveTimeoutMs);
    this.#loginTimers.set(socket, loginTimer);
    socket.once("close", () => loginTimer.cancel());
    socket.on("error", (error) => logger.debug({ error: error.message }, "An HTTP/2 connection failed"));
    this.#edge ??= load(this.#sharedPort());
    this.#edge
      .then((edge) => edge.accept(socket))
      .catch((error: unknown) => {
        logger.error({ error }, "Could not serve an HTTP/2 connection");
        socket.destroy();
      });
  }

  async stop(): Promise<void> {
    // `accept` has logged a failure to load.
    const edge = this.#edge?.catch(() => undefined);
    this.#edge = undefined;
    await (await edge)?.stop();
  }

  #sharedPort(): SharedPort {
    const { random, requestFilter } = this.#components;
    return {
      limits: this.#limits,
      run: requestFilter.run,
      inspect: (request) => {
        const isUnnamed =
          requestFilter.isProxy(connectionInfo(request).remoteAddress) && lacksClient(request);
        applyProxyHeaders(request, requestFilter.isProxy);
        const { authorization, "x-correlation-id": correlationId } = request.headers;
        return {
          origin: strangerOf(request, correlationIdOf(correlationId, random)).origin,
          arrival: arrivalOf(request),
          admit() {
            requestFilter.admitTarget(request);
            if (isUnnamed)
              throw new MeshError(
                "PERMISSION_DENIED",
                "The proxy did not send a valid X-Forwarded-For header",
              );
            // No cookies: browsers never get HTTP/2.
            return presentedCredentials({ authorization }, "", connectionInfo(request));
          },
          onAuthenticated: () => this.#loginTimers.get(request.socket)?.cancel(),
        };
      },
    };
  }
}

/**
 * Whether a forwarded request does not name its client. gRPC drops a header that is not ASCII, so a client could spoil the one that
 * its proxy appends to, and pass for the proxy.
 */
function lacksClient({ headers }: RequestHead): boolean {
  return headers["x-forwarded-proto"] !== undefined && headers["x-forwarded-for"] === undefined;
}
