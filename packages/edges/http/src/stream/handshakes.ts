import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { accessOf } from "@pi-controller/procedures";
import type { Logger, Random } from "@pi-controller/runtime";
import { MeshError, statusOfCode } from "@pi-controller/schema";
import { type AccessControl, strangerOf } from "../access/access-control.ts";
import type { AuditedRequest, AuditTrail } from "../access/audit-trail.ts";
import { type Caller, refuseOtherSites } from "../access/caller.ts";
import { rightText } from "../access/route-access.ts";
import { answerOnSocket, correlationIdOf, loggedProblem } from "../http/problem.ts";
import type { RequestFilter } from "../http/request-filter.ts";
import { parseTarget } from "../routes/router.ts";
import type { Handshake, StreamSockets, StreamSource } from "./stream-sockets.ts";

interface Components {
  readonly requestFilter: RequestFilter;
  readonly accessControl: AccessControl;
  readonly trail: AuditTrail;
  readonly streams: StreamSockets;
  readonly isStopping: () => boolean;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * Decides who gets a WebSocket: the same filter, access control and audit as of REST.
 *
 * @returns takes a handshake, and answers in its own time; throws nothing
 */
export function handshakes(components: Components) {
  const { logger, random } = components;
  return (request: IncomingMessage, connection: Duplex, head: Buffer): void => {
    const correlationId = correlationIdOf(request.headers["x-correlation-id"], random);
    void admit(components, { request, connection, head }, correlationId).catch((error: unknown) => {
      const answer = loggedProblem(logger, { error, correlationId }, "A WebSocket handshake failed");
      answerOnSocket(connection, answer);
    });
  };
}

async function admit(components: Components, handshake: Handshake, correlationId: string): Promise<void> {
  const { request } = handshake;
  const { accessControl, isStopping, requestFilter, streams, trail } = components;
  const { path, query } = parseTarget(request.url ?? "");
  const source = streams.sources.find((each) => each.path === path);
  const refuseWhileStopping = () => {
    if (isStopping()) throw new MeshError("UNAVAILABLE", "The node is shutting down");
  };
  let caller = strangerOf(request, correlationId);
  let isOurPage = false;
  try {
    refuseWhileStopping();
    requestFilter.admit(request, true);
    // A browser says the origin of every WebSocket; of the site it may say what it thinks of `ws:` against `https:`.
    if (request.headers.origin === undefined) refuseOtherSites(request.headers);
    isOurPage = true;
    if (source === undefined) throw new MeshError("NOT_FOUND", `WebSocket ${path} not found`);
    await requestFilter.run(async () => {
      caller = await accessControl.identify(request, correlationId, source);
    });
    accessControl.authorise(caller, source, {}, query);
    refuseWhileStopping();
  } catch (error) {
    trail.record(refusalOf(source, caller, error));
    const told = error instanceof MeshError && isOurPage && seesOnlyCloseCodes(error, request);
    if (!told) throw error;
    streams.refuse(handshake, error);
    return;
  }
  const { principal } = caller;
  const objection = () => principal && accessControl.objection(principal, accessOf(source.access, {}));
  streams.accept(handshake, source, { query, caller }, objection);
}

function refusalOf(source: StreamSource | undefined, caller: Caller, error: unknown): AuditedRequest {
  const code = error instanceof MeshError ? error.code : "INTERNAL";
  return {
    method: "GET",
    action: source === undefined ? "GET none" : rightText(source.access),
    target: "",
    principal: caller.principal,
    origin: caller.origin,
    status: statusOfCode[code].http,
    code,
    always: false,
  };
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
