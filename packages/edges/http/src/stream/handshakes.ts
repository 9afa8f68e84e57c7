import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { Endpoint, Gateway } from "@pi-controller/access";
import { accessOf } from "@pi-controller/procedures";
import type { Logger, Random } from "@pi-controller/runtime";
import { MeshError, statusOfCode } from "@pi-controller/schema";
import { type Caller, refuseOtherSites } from "../access/caller.ts";
import { type IdentifyComponents, identify, strangerOf } from "../access/identify.ts";
import { rightText } from "../access/route-access.ts";
import { answerOnSocket, correlationIdOf, loggedProblem } from "../http/problem.ts";
import type { RequestFilter } from "../http/request-filter.ts";
import { parseTarget } from "../routes/router.ts";
import { successorOf, V1 } from "../routes/second-paths.ts";
import type { Handshake, StreamSockets, StreamSource } from "./stream-sockets.ts";

interface Components extends IdentifyComponents {
  readonly requestFilter: RequestFilter;
  readonly streams: StreamSockets;
  readonly isStopping: () => boolean;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * Creates the handler for WebSocket handshakes, which pass the same filter and gateway as REST requests. It answers
 * asynchronously, and never throws.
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
  const { gateway, isStopping, requestFilter, streams } = components;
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
    // Browsers always send `Origin` here, whereas `Sec-Fetch-Site` may treat `ws:` and `https:` as different sites.
    if (request.headers.origin === undefined) refuseOtherSites(request.headers);
    isOurPage = true;
    if (source === undefined) throw unknownSocket(path, streams.sources);
    const endpoint = endpointOf(source);
    await requestFilter.run(async () => {
      caller = await identify(components, request, correlationId, endpoint);
    });
    gateway.authorize(caller.principal, endpoint, {});
    refuseWhileStopping();
  } catch (error) {
    recordRefusal(gateway, source, caller, error);
    const told = error instanceof MeshError && isOurPage && seesOnlyCloseCodes(error, request);
    if (!told) throw error;
    streams.refuse(handshake, error);
    return;
  }
  const { principal } = caller;
  const objection = () => principal && gateway.objection(principal, accessOf(source.access, {}));
  streams.accept(handshake, source, { query, caller }, objection);
}

function unknownSocket(path: string, sources: readonly StreamSource[]): MeshError {
  const successor = path.startsWith(V1) && sources.find((each) => each.path === successorOf(path));
  return new MeshError(
    "NOT_FOUND",
    `WebSocket ${path} not found${successor ? `. Use ${successor.path}` : ""}`,
  );
}

function endpointOf({ access }: StreamSource): Endpoint {
  return { name: rightText(access), right: access, effect: "read" };
}

function recordRefusal(
  gateway: Gateway,
  source: StreamSource | undefined,
  caller: Caller,
  error: unknown,
): void {
  const code = error instanceof MeshError ? error.code : "INTERNAL";
  gateway.record({
    edge: "websocket",
    endpoint: source === undefined ? { name: "GET none", effect: "read" } : endpointOf(source),
    target: "",
    actor: caller.principal,
    origin: caller.origin,
    status: statusOfCode[code].http,
    code,
  });
}

/**
 * Whether a refusal must be sent as a close code. The WebSocket clients of browsers and Node hide the HTTP response, so a
 * program could not tell an expired login from a network failure, and would retry forever. Browsers are recognized by `Origin`
 * (RFC 6455 section 4.1), and Node by Fetch Metadata.
 */
function seesOnlyCloseCodes({ code }: MeshError, { headers }: IncomingMessage): boolean {
  const ofLogin = code === "UNAUTHENTICATED" || code === "PERMISSION_DENIED";
  return ofLogin && (headers.origin !== undefined || headers["sec-fetch-mode"] === "websocket");
}
