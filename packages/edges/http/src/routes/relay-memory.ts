import { MeshError } from "@pi-controller/schema";
import type { HoldBytes } from "../http/body.ts";

const MIB = 1024 * 1024;
/** Beyond this total, requests are refused. */
const MAX_BYTES_FOR_REQUESTS = 64 * MIB;
/** Higher, because a response that is dropped loses the program's work. */
const MAX_BYTES_FOR_RESPONSES = 96 * MIB;
/** Smaller responses are always sent: the limit on requests in flight bounds them. */
const SMALL_RESPONSE_BYTES = 64 * 1024;

/** The memory of one request and its response. */
export interface RelayAccount {
  readonly holdRequest: HoldBytes;
  /** @throws MeshError UNAVAILABLE if there is no room */
  readonly holdResponse: (bytes: number) => void;
}

/** Limits the bodies of all relayed requests and responses together, so that slow clients cannot fill the memory. */
export class RelayMemory {
  #heldBytes = 0;

  /** @param closed releases the account's bytes when it aborts @throws MeshError RESOURCE_EXHAUSTED */
  open(closed: AbortSignal): RelayAccount {
    if (this.#heldBytes > MAX_BYTES_FOR_REQUESTS) throw tooMuchData();
    let ownBytes = 0;
    closed.addEventListener("abort", () => (this.#heldBytes -= ownBytes));
    const hold = (bytes: number, maxBytes: number): boolean => {
      if (closed.aborted) return true;
      if (this.#heldBytes + bytes > maxBytes) return false;
      ownBytes += bytes;
      this.#heldBytes += bytes;
      return true;
    };
    return {
      holdRequest: (bytes) => (hold(bytes, MAX_BYTES_FOR_REQUESTS) ? undefined : tooMuchData()),
      holdResponse(bytes) {
        if (hold(bytes, bytes <= SMALL_RESPONSE_BYTES ? Infinity : MAX_BYTES_FOR_RESPONSES)) return;
        const message = "The call has run, but its response was dropped: this node is relaying too much data";
        throw new MeshError("UNAVAILABLE", message);
      },
    };
  }
}

function tooMuchData(): MeshError {
  const message = "This node is relaying too much data: try again in a moment";
  return new MeshError("RESOURCE_EXHAUSTED", message, { retryAfterMs: 1_000 });
}
