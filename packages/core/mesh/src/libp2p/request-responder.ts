import type { Stream } from "@libp2p/interface";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { Answer, Call } from "../request-handlers.ts";
import { type ByteBudget, PayloadAssembler } from "./payload-assembler.ts";
import type { Frame } from "./request-frames.ts";
import { RequestOutbox, readFrames } from "./request-stream.ts";

interface Incoming {
  readonly request: Frame & { kind: "request" };
  readonly assembly: PayloadAssembler;
  readonly cancel: AbortController;
  answering: boolean;
}

/** Limit on concurrent requests from one peer. */
const MAX_REQUESTS = 256;

interface Components {
  /** Never rejects. */
  readonly handle: (call: Call) => Promise<Answer>;
  readonly budget: ByteBudget;
  readonly stream: Stream;
}

/**
 * Answers the requests on a stream that another peer opened.
 *
 * @param onMalformed called once if the peer sends an invalid frame, which closes the stream
 */
export function answerRequests(
  components: Components,
  from: NodeId,
  onMalformed: (error: MeshError) => void,
): void {
  const answerer = new RequestResponder(components, from);
  readFrames(components.stream, {
    onFrame: (frame) => answerer.onFrame(frame),
    onMalformed,
    onClose: () => answerer.onClose(),
  });
}

/** Tracks the requests that are in progress on one stream. */
class RequestResponder {
  readonly #components: Components;
  readonly #from: NodeId;
  readonly #outbox: RequestOutbox;
  readonly #requests = new Map<number, Incoming>();

  constructor(components: Components, from: NodeId) {
    this.#components = components;
    this.#from = from;
    this.#outbox = new RequestOutbox(components.stream);
  }

  onFrame(frame: Frame): void {
    switch (frame.kind) {
      case "request":
        this.#begin(frame);
        break;
      case "more":
        this.#add(frame.id, frame.part);
        break;
      case "cancel":
        this.#onCancel(frame.id);
        break;
      case "ping":
        if (this.#outbox.accepts(0)) this.#outbox.sendFrame({ kind: "pong", id: frame.id });
        break;
      case "answer":
      case "error":
      case "pong":
        throw new MeshError(
          "INVALID_ARGUMENT",
          `The peer sent an unexpected ${frame.kind} frame on an inbound stream`,
        );
    }
  }

  #begin(request: Frame & { kind: "request" }): void {
    if (this.#requests.has(request.id)) {
      throw new MeshError("INVALID_ARGUMENT", "The peer sent a duplicate request id");
    }
    if (this.#requests.size >= MAX_REQUESTS) {
      this.#send(request.id, overloaded("too many concurrent requests"));
      return;
    }
    const assembly = new PayloadAssembler(this.#components.budget, request.totalBytes);
    this.#requests.set(request.id, { request, assembly, cancel: new AbortController(), answering: false });
    this.#add(request.id, request.part);
  }

  /** Parts of a cancelled or refused request are dropped. */
  #add(id: number, part: Uint8Array): void {
    const incoming = this.#requests.get(id);
    if (incoming === undefined || incoming.answering) return;
    if (!incoming.assembly.add(part)) {
      this.#forget(id);
      this.#send(id, overloaded("too much request data in flight"));
      return;
    }
    if (!incoming.assembly.complete) return;
    incoming.answering = true;
    void this.#respond(id, incoming);
  }

  async #respond(id: number, { request, assembly, cancel }: Incoming): Promise<void> {
    const answer = await this.#components.handle({
      from: this.#from,
      method: request.method,
      payload: assembly.payload(),
      timeoutMs: request.timeoutMs,
      // Node creates the signal on first use, and most handlers never look at it.
      get signal() {
        return cancel.signal;
      },
    });
    // Send nothing if the request was cancelled or the stream has closed.
    if (this.#forget(id)) this.#send(id, answer);
  }

  #send(id: number, answer: Answer): void {
    if (!answer.ok) {
      if (this.#outbox.accepts(0)) this.#outbox.sendFrame({ kind: "error", id, error: answer });
    } else if (this.#outbox.accepts(answer.payload.byteLength)) {
      const totalBytes = answer.payload.byteLength;
      this.#outbox.sendMessage(id, answer.payload, (part) => ({ kind: "answer", id, totalBytes, part }));
    } else {
      this.#send(id, overloaded("too many responses are waiting to be sent"));
    }
  }

  #onCancel(id: number): void {
    const incoming = this.#requests.get(id);
    this.#outbox.drop(id);
    if (this.#forget(id))
      incoming?.cancel.abort(new MeshError("CANCELLED", "The caller cancelled the request"));
  }

  #forget(id: number): boolean {
    this.#requests.get(id)?.assembly.release();
    return this.#requests.delete(id);
  }

  onClose(): void {
    this.#outbox.clear();
    const lost = new MeshError("UNAVAILABLE", "The connection to the caller was lost");
    for (const [id, { cancel }] of this.#requests) {
      this.#forget(id);
      cancel.abort(lost);
    }
  }
}

function overloaded(why: string): Answer {
  return {
    ok: false,
    code: "RESOURCE_EXHAUSTED",
    message: `The peer is overloaded: ${why}`,
    details: { retryAfterMs: 1_000 },
  };
}
