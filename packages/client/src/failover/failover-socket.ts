import type { MovableSocket } from "../reconnecting-socket.ts";
import type { Failover } from "./failover.ts";

/** The close code for a lost connection (RFC 6455 section 7.4.1). */
const ABNORMAL_CLOSURE = 1006;

/** A WebSocket class that connects to the current node, and closes when that is replaced, so that its stream reconnects. */
export function failoverSocket(Socket: typeof WebSocket, failover: Failover): typeof WebSocket {
  return class extends Socket implements MovableSocket {
    hasMoved = false;
    #stopWatching: (() => void) | undefined;

    constructor(url: string | URL, options?: string | string[]) {
      super(locate(new URL(url), failover), options);
      this.#stopWatching = failover.watch(() => {
        this.#stopWatching = undefined;
        this.hasMoved = true;
        terminate(this);
      });
      this.addEventListener("message", () => this.#stopWatching && failover.noteAnswer());
      // Node's own WebSocket reports a failed connection only as an error.
      this.addEventListener("error", () => this.#onLost());
      this.addEventListener("close", () => this.#onLost());
    }

    /** A silent node never confirms this, so no event would end the watch. */
    override close(code?: number, reason?: string): void {
      this.#end();
      super.close(code, reason);
    }

    /** Looks for another node while the stream waits to reconnect. */
    #onLost(): void {
      if (this.#stopWatching !== undefined) void failover.check();
      this.#end();
    }

    #end(): void {
      this.#stopWatching?.();
      this.#stopWatching = undefined;
    }
  };
}

function locate(url: URL, failover: Failover): URL {
  if (url.pathname.endsWith("/api/v2/pins/channel")) url.searchParams.set("clientEpoch", failover.epoch);
  return failover.locate(url);
}

/** `close` alone would wait for the node's reply. Only the `ws` package can drop a connection. */
function terminate(socket: WebSocket & { terminate?: () => void }): void {
  if (socket.terminate !== undefined) {
    socket.terminate();
    return;
  }
  socket.close();
  socket.dispatchEvent(Object.assign(new Event("close"), { code: ABNORMAL_CLOSURE, reason: "" }));
}
