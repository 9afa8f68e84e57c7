interface Components {
  readonly fetch: (url: string, init: RequestInit) => Promise<Response>;
  /** In ms. */
  readonly monotonic: () => number;
  /** The wall clock in ms. Unlike the monotonic one, it goes on while the device sleeps. */
  readonly now: () => number;
}

interface EarlyRequest {
  readonly ageMs: () => number;
  readonly response: Promise<Response>;
  readonly controller: AbortController;
}

/** An older response could show an outdated state as the current one. */
const MAX_AGE_MS = 3000;

/** GET requests that are sent before the code that needs them has loaded. Each response is handed over once, to be read with `text()`. */
export class EarlyRequests {
  readonly #components: Components;
  readonly #waiting = new Map<string, EarlyRequest>();
  readonly #arrivals: Promise<unknown>[] = [];

  constructor(components: Components) {
    this.#components = components;
  }

  /** Sends a request as the API client would. @returns the body of the response; undefined if there is none */
  send(url: string, accept: string): Promise<string | undefined> {
    const { fetch, monotonic, now } = this.#components;
    const controller = new AbortController();
    const { signal } = controller;
    const response = fetch(url, { headers: { accept }, cache: "no-store", redirect: "error", signal });
    // The caller of `take` gets the error. If there is none, nobody needed the response.
    const body = response.then(readAhead).catch(() => undefined);
    this.#arrivals.push(body);
    const sent = { monotonic: monotonic(), wall: now() };
    const ageMs = () => Math.max(monotonic() - sent.monotonic, now() - sent.wall);
    this.#waiting.set(keyOf(url, accept), { ageMs, response, controller });
    return body;
  }

  /** Resolves when every response has arrived whole, or has failed. */
  async settled(): Promise<void> {
    await Promise.all(this.#arrivals);
  }

  /** Returns the response to an equal request that was sent early, or undefined if the caller must send it. */
  take(url: string, { headers, method = "GET", signal }: RequestInit = {}): Promise<Response> | undefined {
    // A change, such as a login, outdates all responses.
    if (method !== "GET") this.#waiting.clear();
    if (this.#waiting.size === 0) return undefined;
    const key = keyOf(url, new Headers(headers).get("accept") ?? "");
    const early = this.#waiting.get(key);
    this.#waiting.delete(key);
    if (early === undefined || early.ageMs() > MAX_AGE_MS) return undefined;
    signal?.addEventListener("abort", () => early.controller.abort(signal.reason));
    return early.response;
  }
}

/** Reading a body takes a task of its own, before which the browser would draw the page without that data. */
function readAhead(response: Response): Promise<string> {
  const text = response.text();
  response.text = () => text;
  return text;
}

function keyOf(url: string, accept: string): string {
  return `${url} ${accept}`;
}
