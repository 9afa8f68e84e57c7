import { pageKey } from "../start/page-key.ts";

/** How long a WebSocket may take to open, because some proxies leave its handshake unanswered. */
let patienceMs = 5_000;

/**
 * What the client's streams use of a WebSocket, with the page's session. If none opens, it reads server-sent events instead: Safari
 * refuses WebSockets after its certificate warning, and some proxies drop them.
 */
export class PageSocket extends EventTarget {
  readonly close: () => void;

  constructor(url: URL) {
    super();
    const closed = new AbortController();
    const { signal } = closed;
    this.close = () => closed.abort();
    const emit = (type: string, fields?: object) =>
      this.dispatchEvent(Object.assign(new Event(type), fields));
    void new Promise<object>((end, fail) => {
      // The node selects the first subprotocol, so its response does not repeat the key.
      const socket = new WebSocket(url, ["pi-controller", `page-key.${pageKey()}`]);
      const close = () => socket.close();
      const timer = setTimeout(close, patienceMs);
      let settle = fail;
      signal.addEventListener("abort", close);
      socket.addEventListener("message", ({ data }) => emit("message", { data }));
      socket.addEventListener("close", ({ code, reason }) => settle({ code, reason }));
      socket.addEventListener("open", () => {
        clearTimeout(timer);
        settle = end;
      });
    })
      .catch(async () => {
        if (signal.aborted) return {};
        const { readStream } = await import("./server-sent-stream.ts");
        return readStream(url, signal, (data) => {
          patienceMs = 1_000;
          emit("message", { data });
        });
      })
      .catch(() => ({ code: 1006 }))
      .then((closing) => emit("close", closing));
  }
}
