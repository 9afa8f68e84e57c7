import type { Stream } from "@libp2p/interface";
import { toError } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { encodeFrame, FRAME_PAYLOAD_BYTES, type Frame, FrameReader } from "./request-frames.ts";

interface FrameListeners {
  /** May throw MeshError INVALID_ARGUMENT for an unexpected frame. */
  onFrame(frame: Frame): void;
  /** The peer sent an invalid frame. The stream is closed afterwards. */
  onMalformed(error: MeshError): void;
  onClose(): void;
}

/** Reads frames from a stream until it closes. Nothing that the peer sends makes it throw. */
export function readFrames(stream: Stream, listeners: FrameListeners): void {
  const reader = new FrameReader();
  stream.addEventListener("message", ({ data }) => {
    try {
      for (const frame of reader.read(data)) listeners.onFrame(frame);
    } catch (error) {
      const reason =
        error instanceof MeshError ? error : new MeshError("INTERNAL", String(error), { cause: error });
      listeners.onMalformed(reason);
      stream.abort(reason);
    }
  });
  // Half-open streams are never used, so close our end when the other side closes its own.
  stream.addEventListener(
    "remoteCloseWrite",
    () => void stream.close().catch((error: Error) => stream.abort(error)),
  );
  stream.addEventListener("close", () => listeners.onClose(), { once: true });
}

/** A multi-frame payload. Its frames are generated lazily, as the stream accepts them. */
interface Bulk {
  readonly id: number;
  readonly frames: Iterator<Frame>;
  readonly bytes: number;
}

/** Per-stream limits on queued bytes and small frames. Only a peer that does not read reaches them. */
const MAX_QUEUED_BYTES = 40 * 1024 * 1024;
const MAX_QUEUED_FRAMES = 4096;

/**
 * The send queue of one stream. Small frames go first, and large payloads are interleaved round-robin, so a
 * probe never waits for a document.
 */
export class RequestOutbox {
  readonly #stream: Stream;
  readonly #small: Uint8Array[] = [];
  readonly #bulk: Bulk[] = [];
  #queuedBytes = 0;
  #sending = false;

  constructor(stream: Stream) {
    this.#stream = stream;
  }

  /** False if the peer reads too slowly to queue another payload of this size. */
  accepts(bytes: number): boolean {
    return this.#small.length < MAX_QUEUED_FRAMES && this.#queuedBytes + bytes <= MAX_QUEUED_BYTES;
  }

  /** @param head makes the first frame of the message from the first part of its payload */
  sendMessage(id: number, payload: Uint8Array, head: (part: Uint8Array) => Frame): void {
    const first = head(payload.subarray(0, FRAME_PAYLOAD_BYTES));
    if (payload.byteLength <= FRAME_PAYLOAD_BYTES) {
      this.sendFrame(first);
      return;
    }
    this.#bulk.push({ id, frames: split(first, id, payload), bytes: payload.byteLength });
    this.#queuedBytes += payload.byteLength;
    this.#pump();
  }

  sendFrame(frame: Frame): void {
    this.queueFrame(frame);
    this.#pump();
  }

  /** Queues a frame to share a packet with the next one, which the caller must send at once. */
  queueFrame(frame: Frame): void {
    const bytes = encodeFrame(frame);
    this.#small.push(bytes);
    this.#queuedBytes += bytes.byteLength;
  }

  /** Stops sending an abandoned payload. */
  drop(id: number): void {
    const index = this.#bulk.findIndex((bulk) => bulk.id === id);
    if (index >= 0) this.#finish(index);
  }

  /** Discards the queue once the stream has closed. */
  clear(): void {
    this.#small.length = 0;
    this.#bulk.length = 0;
    this.#queuedBytes = 0;
  }

  #pump(): void {
    if (this.#sending) return;
    this.#sendAll().catch((error: unknown) => {
      this.clear();
      this.#stream.abort(toError(error));
    });
  }

  async #sendAll(): Promise<void> {
    this.#sending = true;
    try {
      for (let bytes = this.#next(); bytes !== undefined; bytes = this.#next()) {
        this.#stream.send(bytes);
        // After a drain, the stream's own backlog may fill the window again.
        while (this.#stream.writableNeedsDrain) await this.#stream.onDrain();
      }
    } finally {
      // Reset in the same tick that found the queue empty, so that the next frame restarts the pump.
      this.#sending = false;
    }
  }

  #next(): Uint8Array | undefined {
    if (this.#small.length > 0) return this.#nextSmall();
    while (this.#bulk.length > 0) {
      const bulk = this.#bulk[0] as Bulk;
      const next = bulk.frames.next();
      if (next.done !== true) {
        // Round-robin: the next frame comes from another payload.
        this.#bulk.shift();
        this.#bulk.push(bulk);
        return encodeFrame(next.value);
      }
      this.#finish(0);
    }
    return undefined;
  }

  /** Joins the waiting small frames, up to about the size of a large one. Each write costs more than the copy. */
  #nextSmall(): Uint8Array {
    let count = 0;
    let bytes = 0;
    for (const frame of this.#small) {
      if (count > 0 && bytes + frame.byteLength > FRAME_PAYLOAD_BYTES) break;
      count++;
      bytes += frame.byteLength;
    }
    this.#queuedBytes -= bytes;
    return count === 1
      ? (this.#small.shift() as Uint8Array)
      : Buffer.concat(this.#small.splice(0, count), bytes);
  }

  #finish(index: number): void {
    const [bulk] = this.#bulk.splice(index, 1);
    this.#queuedBytes -= bulk?.bytes ?? 0;
  }
}

function* split(first: Frame, id: number, payload: Uint8Array): Generator<Frame> {
  yield first;
  for (let start = FRAME_PAYLOAD_BYTES; start < payload.byteLength; start += FRAME_PAYLOAD_BYTES) {
    yield { kind: "more", id, part: payload.subarray(start, start + FRAME_PAYLOAD_BYTES) };
  }
}
