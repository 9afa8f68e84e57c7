import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { Right } from "@pi-controller/procedures";
import type { Clock, Logger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type WebSocket, WebSocketServer } from "ws";
import type * as z from "zod";
import type { Caller } from "../access/caller.ts";
import { connectionInfo } from "../http/connection-info.ts";
import type { Names } from "../names/names.ts";
import type { ApiLimits } from "../options.ts";
import { closeSocket, type Outlet, type Stream, StreamSocket, shownError } from "./stream-socket.ts";

/** A connection that asks to become a WebSocket. */
export interface Handshake {
  readonly request: IncomingMessage;
  readonly connection: Duplex;
  readonly head: Buffer;
}

/** The query and caller of a stream. */
export interface StreamRequest {
  /** Not validated. */
  readonly query: unknown;
  readonly caller: Caller;
  /** Where to resume; see `Outlet.send`. Not validated. */
  readonly position?: string | undefined;
}

/** Creates the streams for one path. */
export interface StreamSource {
  readonly path: string;
  readonly access: Right;
  /** Shows which fields of the query take ids. `open` validates it. */
  readonly query: z.ZodObject;
  /** Its clients send messages. */
  readonly takesRequests?: true;
  /** @throws MeshError INVALID_ARGUMENT for an invalid query */
  open(streamSocket: StreamSocket, request: StreamRequest): Stream;
}

/** A source whose clients only read, so that it can also be served as server-sent events. */
export interface OneWaySource extends StreamSource {
  open(outlet: Outlet, request: StreamRequest): Stream;
}

interface OpenStream extends Pick<StreamSocket, "recheck"> {
  /** Called when the peer stops. Left out by a WebSocket, which gets a closing handshake. */
  stop?(): void;
}

interface Place {
  readonly path: string;
  readonly address: string;
}

interface Components {
  readonly sources: readonly StreamSource[];
  readonly names: Names;
  readonly clock: Clock;
  readonly logger: Logger;
}

type Options = Pick<ApiLimits, "maxStreams" | "maxStreamsPerAddress" | "streamHeartbeatMs">;

/** A larger message ends the connection. Most clients have nothing to send. */
const MAX_CLIENT_MESSAGE_BYTES = 256;
const MAX_REQUEST_BYTES = 64 * 1024;
/** Time allowed for the closing handshake when the peer stops. */
const GOODBYE_MS = 1_000;

export type StreamSockets = ReturnType<typeof streamSockets>;

/** Manages all open WebSockets and other streams, with limits in total and per address. */
export function streamSockets({ sources, names, clock, logger }: Components, options: Options) {
  const { maxStreams, maxStreamsPerAddress, streamHeartbeatMs: heartbeatMs } = options;
  const oneWay = serverFor(MAX_CLIENT_MESSAGE_BYTES);
  const twoWay = serverFor(MAX_REQUEST_BYTES);
  const open = new Map<OpenStream, Place>();
  const sockets = new Set<WebSocket>();

  /** The number of open streams at a path. */
  function size(path: string): number {
    return [...open.values()].filter((place) => place.path === path).length;
  }

  /** Closes all sockets, and briefly waits for their clients to confirm. */
  async function stop(): Promise<void> {
    for (const stream of open.keys()) stream.stop?.();
    const leaving = [...sockets];
    const closed = leaving.map((socket) => new Promise((resolve) => void socket.once("close", resolve)));
    for (const socket of leaving) socket.close(1001, "The node is shutting down");
    const timer = clock.setTimer(() => {
      for (const socket of leaving) socket.terminate();
    }, GOODBYE_MS);
    await Promise.all(closed);
    timer.cancel();
  }

  /** Ends the streams of clients that have lost their right. */
  function recheck(): void {
    for (const stream of open.keys()) stream.recheck();
  }

  /**
   * Takes over a connection whose handshake was authorized. An invalid query is reported with a close code, because a browser
   * hides the HTTP response from the page.
   *
   * @param objection called periodically; returns why the stream must end, or undefined
   */
  function accept(
    handshake: Handshake,
    source: StreamSource,
    request: StreamRequest,
    objection: () => MeshError | undefined,
  ): void {
    take(source.takesRequests === true ? twoWay : oneWay, handshake, (socket, address) => {
      const streamSocket = new StreamSocket({ socket, clock, logger }, { heartbeatMs, objection });
      socket.once("close", add(streamSocket, { path: source.path, address }));
      names.resolve(source, "query", request.query, request.caller);
      streamSocket.start(source.open(streamSocket, request));
    });
  }

  /** Completes the handshake only to report a refusal with a close code. */
  function refuse(handshake: Handshake, error: MeshError): void {
    take(oneWay, handshake, () => {
      throw error;
    });
  }

  function take(
    server: WebSocketServer,
    { request, connection, head }: Handshake,
    serve: (socket: WebSocket, address: string) => void,
  ): void {
    const address = connectionInfo(request).remoteAddress;
    server.handleUpgrade(request, connection, head, (socket) => {
      sockets.add(socket);
      socket.once("close", () => void sockets.delete(socket));
      socket.on("error", (error) => logger.debug({ error: error.message, address }, "A stream failed"));
      try {
        serve(socket, address);
      } catch (error) {
        closeSocket({ socket, clock }, shownError(error, logger));
      }
    });
  }

  /**
   * Counts a stream towards the limits.
   *
   * @returns a function to call when it has closed
   * @throws MeshError RESOURCE_EXHAUSTED
   */
  function add(stream: OpenStream, place: Place): () => void {
    expectRoom(place.address);
    open.set(stream, place);
    return () => void open.delete(stream);
  }

  function expectRoom(address: string): void {
    const isFull = open.size >= maxStreams;
    const ofAddress = [...open.values()].filter((place) => place.address === address);
    if (!isFull && ofAddress.length < maxStreamsPerAddress) return;
    const bound = isFull ? `${maxStreams} streams` : `${maxStreamsPerAddress} streams from ${address}`;
    throw new MeshError("RESOURCE_EXHAUSTED", `This node serves at most ${bound} at once`);
  }

  return { sources, heartbeatMs, size, add, stop, recheck, accept, refuse };
}

function serverFor(maxPayload: number): WebSocketServer {
  return new WebSocketServer({ noServer: true, clientTracking: false, maxPayload, perMessageDeflate: false });
}
