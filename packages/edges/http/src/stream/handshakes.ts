import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { accessOf } from "@pi-controller/procedures";
import type { Logger, Random } from "@pi-controller/runtime";
import { MeshError, statusOfCode } from "@pi-controller/schema";
import { type AccessControl, strangerOf } from "../access/access-control.ts";
import type { AuditTrail } from "../access/audit-trail.ts";
import { type Caller, refuseOtherSites } from "../access/caller.ts";
import { rightText } from "../access/route-access.ts";
import { answerOnSocket, correlationIdOf, problemOf } from "../http/problem.ts";
import type { RequestFilter } from "../http/request-filter.ts";
import { parseTarget } from "../routes/router.ts";
import type { Handshake, StreamSockets, StreamSource } from "./stream-sockets.ts";

interface Components {
  readonly requestFilter: RequestFilter;
  readonly accessControl: AccessControl;
  readonly trail: AuditTrail;
  readonly streams: StreamSockets;
  readonly random: Random;
  readonly logger: Logger;
}

/** Decides who gets a WebSocket: the same filter, access control and audit as of REST. */
export class Handshakes {
  readonly #components: Components;
  readonly #isStopping: () => boolean;

  constructor(components: Components, isStopping: () => boolean) {
    this.#components = components;
    this.#isStopping = isStopping;
  }

  /** Answers in its own time; throws nothing. */
  handle(request: IncomingMessage, connection: Duplex, head: Buffer): void {
    const { random, logger } = this.#components;
    const correlationId = correlationIdOf(request.headers["x-correlation-id"], random);
    const handshake = { request, connection, head };
    void this.#admit(handshake, correlationId).catch((error: unknown) => {
      const answer = problemOf(error, correlationId);
      if (answer.hidden) logger.error({ error, correlationId }, "A WebSocket handshake failed");
      answerOnSocket(connection, answer);
    });
  }

  async #admit(handshake: Handshake, correlationId: string): Promise<void> {
    const { request } = handshake;
    const { accessControl, requestFilter, streams } = this.#components;
    const { path, query } = parseTarget(request.url ?? "");
    const route = streams.sources.find((each) => each.path === path);
    let caller = strangerOf(request, correlationId);
    let isOurPage = false;
    try {
      this.#refuseWhileStopping();
      requestFilter.admit(request, true);
      // A browser says the origin of every WebSocket; of the site it may say what it thinks of `ws:` against `https:`.
      if (request.headers.origin === undefined) refuseOtherSites(request.headers);
      isOurPage = true;
      if (route === undefined) throw new MeshError("NOT_FOUND", `WebSocket ${path} not found`);
      await requestFilter.run(async () => {
        caller = await accessControl.identify(request, correlationId, route);
      });
      accessControl.authorise(caller, route, {}, query);
      this.#refuseWhileStopping();
    } catch (error) {
      this.#record(route, caller, error);
      const told = error instanceof MeshError && isOurPage && seesOnlyCloseCodes(error, request);
      if (!told) throw error;
      streams.refuse(handshake, error);
      return;
    }
    const objection = () => objectionOf(accessControl, caller, route);
    streams.accept(handshake, route.path, { query, caller }, objection);
  }

  #refuseWhileStopping(): void {
    if (this.#isStopping()) throw new MeshError("UNAVAILABLE", "The node is shutting down");
  }

  #record(route: StreamSource | undefined, { principal, origin }: Caller, error: unknown): void {
    const code = error instanceof MeshError ? error.code : "INTERNAL";
    this.#components.trail.record({
      method: "GET",
      action: route === undefined ? "GET none" : rightText(route.access),
      target: "",
      principal,
      origin,
      status: statusOfCode[code].http,
      code,
      always: false,
    });
  }
}

function objectionOf(
  accessControl: AccessControl,
  { principal }: Caller,
  { access }: StreamSource,
): MeshError | undefined {
  return principal === undefined ? undefined : accessControl.objection(principal, accessOf(access, {}));
}

/**
 * The WebSocket of browsers, and Node's own, hides an HTTP answer to a handshake from the program: it could not tell
 * a login that is over from a cable that is cut, and would try for ever. Browsers give themselves away by `Origin`
 * (RFC 6455 section 4.1), Node by Fetch Metadata. Others get the answer that HTTP has for it.
 */
function seesOnlyCloseCodes({ code }: MeshError, { headers }: IncomingMessage): boolean {
  const ofLogin = code === "UNAUTHENTICATED" || code === "PERMISSION_DENIED";
  return ofLogin && (headers.origin !== undefined || headers["sec-fetch-mode"] === "websocket");
}
