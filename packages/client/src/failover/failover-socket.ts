import type { Failover } from "./failover.ts";

/** The close code for a lost connection (RFC 6455 section 7.4.1). */
const ABNORMAL_CLOSURE = 1006;

/** A WebSocket class that connects to the current node, and closes when that is replaced, so that its stream reconnects. */
export function failoverSocket(Socket: typeof WebSocket, failover: Failover): typeof WebSocket {
  return class extends Socket {
    constructor(url: string | URL, options?: string | string[]) {
      super(failover.locate(new URL(url)), options);
      supervise(this, failover);
    }
  };
}

function supervise(socket: WebSocket, failover: Failover): void {
  const stopMonitoring = failover.monitor();
  const unsubscribe = failover.onReplaced(() => terminate(socket));
  socket.addEventListener("message", () => {
    stopMonitoring();
    failover.noteAnswer();
  });
  socket.addEventListener("error", () => {
    void failover.check(new AbortController().signal);
    stopMonitoring();
  });
  socket.addEventListener("close", () => {
    stopMonitoring();
    unsubscribe();
  });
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
