// Serves the source of a WebSocket as server-sent events (WHATWG HTML, section 9.2). Loaded by the first such request.
import { PassThrough } from "node:stream";
import type { Gateway } from "@pi-controller/access";
import { accessOf, errorAnswer } from "@pi-controller/procedures";
import { type Clock, type Logger, SingleTimer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { refuseOtherSites } from "../access/caller.ts";
import type { RawRequest, RouteAnswer } from "../routes/route.ts";
import { withPositions } from "./event-positions.ts";
import { EVENTS_PATH, type EventReader } from "./event-streams.ts";
import { type Outlet, type Stream, shownError } from "./stream-socket.ts";
import type { OneWaySource, StreamSockets } from "./stream-sockets.ts";

interface Components {
  readonly streams: Pick<StreamSockets, "add" | "heartbeatMs">;
  readonly gateway: Pick<Gateway, "objection">;
  readonly events: EventReader;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** How long a client may take to read why its stream ends. */
const CLOSE_TIMEOUT_MS = 2_000;

/**
 * Answers an authorized request, once its stream has sent the first message.
 *
 * @throws MeshError INVALID_ARGUMENT for an invalid query; RESOURCE_EXHAUSTED for too many streams; as `Stream.start`
 */
export async function serveEvents(
  components: Components,
  source: OneWaySource,
  { caller, closeSignal, query: { lastEventId, ...query }, rawHeaders }: RawRequest,
): Promise<RouteAnswer> {
  const { gateway, streams } = components;
  const { origin, principal } = caller;
  // Another site could not read the stream, but could use up the limit.
  refuseOtherSites(rawHeaders);
  const objection = () => principal && gateway.objection(principal, accessOf(source.access, {}));
  const position = positionOf(rawHeaders["last-event-id"] || lastEventId);
  const response = new EventResponse(components, objection, position);
  const { body } = response;
  body.once("close", streams.add(response, { path: source.path, address: origin.address }));
  const closed = closeSignal();
  closed.addEventListener("abort", () => body.destroy());
  try {
    closed.throwIfAborted();
    // The streams of procedures have positions already.
    const resumable = source.path === EVENTS_PATH ? withPositions(source, components) : source;
    await response.start(resumable.open(response, { caller, query, position }));
  } catch (error) {
    body.destroy();
    throw closed.aborted ? new MeshError("CANCELLED", "The client has disconnected") : error;
  }
  // The header turns off nginx's buffering.
  return { status: 200, body, headers: { "x-accel-buffering": "no" } };
}

/** In base64url, an id fits into a header and a URL, and a cursor from another node cannot add a line. */
const idOf = (position: string): string => Buffer.from(position).toString("base64url");

function positionOf(given: unknown): string | undefined {
  const id: unknown = Array.isArray(given) ? given.at(-1) : given;
  return typeof id === "string" && id !== "" ? Buffer.from(id, "base64url").toString() : undefined;
}

/** One client's response. The server closes a connection whose client has stopped reading; see `stalledTimeoutMs`. */
class EventResponse implements Outlet {
  readonly body = new PassThrough();
  readonly #components: Components;
  readonly #objection: () => MeshError | undefined;
  readonly #greeted = Promise.withResolvers<void>();
  readonly #timer: SingleTimer;
  #stream: Stream | undefined;
  #unsent = 0;
  /** The first message repeats it. By the standard, one without an id makes a client forget that of its last connection. */
  #resumedFrom: string | undefined;

  /** @param objection returns why the stream must end, or undefined while the client may keep it */
  constructor(
    components: Components,
    objection: () => MeshError | undefined,
    resumedFrom: string | undefined,
  ) {
    this.#resumedFrom = resumedFrom;
    this.#components = components;
    this.#objection = objection;
    this.#timer = new SingleTimer(components.clock, () => (this.isOpen ? this.#beat() : this.stop()));
  }

  /** Resolves with the first message. Until then, an error can still be the status of the response. */
  start(stream: Stream): Promise<void> {
    this.#stream = stream;
    this.body.once("close", () => {
      this.#timer.cancel();
      this.#greeted.reject(new MeshError("UNAVAILABLE", "The node is shutting down"));
      stream.closed();
    });
    this.#timer.set(this.#components.streams.heartbeatMs);
    try {
      stream.start();
    } catch (error) {
      this.fail(error);
    }
    return this.#greeted.promise;
  }

  get isOpen(): boolean {
    return this.body.writable;
  }

  get unsent(): number {
    return this.#unsent;
  }

  get unsentBytes(): number {
    return this.body.writableLength;
  }

  /** The id comes last, so that a client that notes it has the whole message. */
  send(message: object, position = this.#resumedFrom): void {
    if (!this.isOpen) return;
    this.#resumedFrom = undefined;
    const id = position === undefined ? "" : `id: ${idOf(position)}\n`;
    this.#unsent += 1;
    this.body.write(`data: ${JSON.stringify(message)}\n${id}\n`, () => {
      this.#unsent -= 1;
      // A fast client of a long replay must not keep the main thread to itself.
      if (this.#unsent === 0) setImmediate(() => this.#stream?.drained());
    });
    this.#greeted.resolve();
  }

  sendGap(position?: string): void {
    this.send({ kind: "gap" }, position);
  }

  recheck(): void {
    const objection = this.#objection();
    if (objection !== undefined) this.fail(objection);
  }

  fail(error: unknown): void {
    if (!this.isOpen) return;
    const shown = shownError(error, this.#components.logger);
    this.#greeted.reject(shown);
    this.send(errorAnswer(shown));
    this.body.end();
    this.#timer.set(CLOSE_TIMEOUT_MS);
  }

  /** Cuts the connection. After a complete response, it would stay open and hold up the peer's stop. */
  stop(): void {
    this.body.destroy();
  }

  #beat(): void {
    this.#timer.set(this.#components.streams.heartbeatMs);
    this.recheck();
    if (this.#unsent === 0) this.#stream?.heartbeat();
  }
}
