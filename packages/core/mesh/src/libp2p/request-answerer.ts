import type { Stream } from "@libp2p/interface";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { Answer, Call } from "../request-handlers.ts";
import { type ByteBudget, RequestAssembly } from "./request-assembly.ts";
import type { Frame } from "./request-frames.ts";
import { RequestOutbox, readFrames } from "./request-stream.ts";

interface Incoming {
  readonly request: Frame & { kind: "request" };
  readonly assembly: RequestAssembly;
  readonly cancel: AbortController;
  answering: boolean;
}

/** Most requests of one peer that are read or answered at a time. */
const MAX_REQUESTS = 256;

interface Components {
  /** Never rejects. */
  readonly handle: (call: Call) => Promise<Answer>;
  readonly budget: ByteBudget;
  readonly stream: Stream;
}

/**
 * Answers what arrives on one stream that another peer opened.
 *
 * @param onMalformed told once, when the peer sends what is no frame; the stream is closed then
 */
export function answerRequests(
  { handle, budget, stream }: Components,
  from: NodeId,
  onMalformed: (error: MeshError) => void,
): void {
  const outbox = new RequestOutbox(stream);
  const requests = new Map<number, Incoming>();
  readFrames(stream, { onFrame, onMalformed, onClose });

  function onFrame(frame: Frame): void {
    switch (frame.kind) {
      case "request":
        begin(frame);
        break;
      case "more":
        add(frame.id, frame.part);
        break;
      case "cancel":
        onCancel(frame.id);
        break;
      case "ping":
        if (outbox.accepts(0)) outbox.sendFrame({ kind: "pong", id: frame.id });
        break;
      case "answer":
      case "error":
      case "pong":
        throw new MeshError("INVALID_ARGUMENT", `The peer sent ${frame.kind} on a stream of its own`);
    }
  }

  function begin(request: Frame & { kind: "request" }): void {
    if (requests.has(request.id)) {
      throw new MeshError("INVALID_ARGUMENT", "The peer used the id of a request twice");
    }
    if (requests.size >= MAX_REQUESTS) {
      send(request.id, overloaded("too many requests at a time"));
      return;
    }
    const assembly = new RequestAssembly(budget, request.totalBytes);
    requests.set(request.id, { request, assembly, cancel: new AbortController(), answering: false });
    add(request.id, request.part);
  }

  /** What belongs to a request that was cancelled or refused is dropped. */
  function add(id: number, part: Uint8Array): void {
    const incoming = requests.get(id);
    if (incoming === undefined || incoming.answering) return;
    if (!incoming.assembly.add(part)) {
      forget(id);
      send(id, overloaded("too many bytes at a time"));
      return;
    }
    if (!incoming.assembly.complete) return;
    incoming.answering = true;
    void respond(id, incoming);
  }

  async function respond(id: number, { request, assembly, cancel }: Incoming): Promise<void> {
    const answer = await handle({
      from,
      method: request.method,
      payload: assembly.payload(),
      timeoutMs: request.timeoutMs,
      signal: cancel.signal,
    });
    // Nobody waits when it was cancelled, or the stream is gone.
    if (forget(id)) send(id, answer);
  }

  function send(id: number, answer: Answer): void {
    if (!answer.ok) {
      if (outbox.accepts(0)) outbox.sendFrame({ kind: "error", id, error: answer });
    } else if (outbox.accepts(answer.payload.byteLength)) {
      const totalBytes = answer.payload.byteLength;
      outbox.sendMessage(id, answer.payload, (part) => ({ kind: "answer", id, totalBytes, part }));
    } else {
      send(id, overloaded("too many answers are waiting to be sent"));
    }
  }

  function onCancel(id: number): void {
    const incoming = requests.get(id);
    outbox.drop(id);
    if (forget(id)) incoming?.cancel.abort(new MeshError("CANCELLED", "The caller gave up"));
  }

  function forget(id: number): boolean {
    requests.get(id)?.assembly.release();
    return requests.delete(id);
  }

  function onClose(): void {
    outbox.clear();
    const lost = new MeshError("UNAVAILABLE", "The connection to the caller was lost");
    for (const [id, { cancel }] of requests) {
      forget(id);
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
