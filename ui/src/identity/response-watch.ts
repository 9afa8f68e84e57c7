/** The metadata of a response from the peer. */
export interface ResponseInfo {
  readonly status: number;
  readonly method: string;
  readonly path: string;
  /** The peer's wall clock in ms since 1970, accurate to a second; null if the header is missing. */
  readonly peerTimeMs: number | null;
}

/** Wraps `fetch` to report each response's status and date, so that any request can reveal an ended session. */
export class ResponseWatch {
  readonly #fetch: typeof fetch;
  #observer: ((note: ResponseInfo) => void) | undefined;

  constructor(fetch: typeof globalThis.fetch) {
    this.#fetch = fetch;
  }

  readonly fetch: typeof fetch = async (input, init) => {
    const send = this.#fetch;
    const response = await send(input, init);
    const url = input instanceof Request ? input.url : String(input);
    const date = Date.parse(response.headers.get("date") ?? "");
    this.#observer?.({
      status: response.status,
      method: init?.method ?? "GET",
      path: new URL(url, "http://peer").pathname,
      peerTimeMs: Number.isNaN(date) ? null : date,
    });
    return response;
  };

  /** Sets the observer, replacing any earlier one. */
  observe(observer: (note: ResponseInfo) => void): void {
    this.#observer = observer;
  }
}
