import type { Host } from "../support/namespaces.ts";

/** One request to an API, as its client saw it. */
export interface ApiCall {
  readonly what: string;
  readonly sentMs: number;
  readonly endedMs: number;
  /** How much of that time the peer or the test spent waiting for a core. */
  readonly cpuWaitMs: number;
  /** HTTP status; undefined when no answer came. */
  readonly status: number | undefined;
  readonly error: string | undefined;
}

/** Far more than a peer may take, so that a request that hangs stands out even on a busy machine. */
export const REQUEST_TIMEOUT_MS = 30_000;

/**
 * A `fetch` for the client library that sends requests from a host, and reports each one when it ends.
 *
 * @param cpuWaitMs reads the counter behind `ApiCall.cpuWaitMs`
 */
export function recordingFetch(
  host: Host,
  cpuWaitMs: () => number,
  onCall: (call: ApiCall) => void,
): typeof fetch {
  return async (input, init = {}) => {
    const url = input instanceof Request ? input.url : String(input);
    const { method = "GET", body } = init;
    const sentMs = performance.now();
    const waitedMs = cpuWaitMs();
    const what = `${method} ${new URL(url).pathname}`;
    const ended = (status: number | undefined, error: string | undefined) =>
      onCall({ what, sentMs, endedMs: performance.now(), cpuWaitMs: cpuWaitMs() - waitedMs, status, error });
    try {
      const answer = await host.fetchJson(url, {
        method,
        timeoutMs: REQUEST_TIMEOUT_MS,
        headers: Object.fromEntries(new Headers(init.headers)),
        ...(typeof body === "string" ? { body } : {}),
      });
      ended(answer.status, undefined);
      return new Response(answer.body === undefined ? null : JSON.stringify(answer.body), {
        status: answer.status,
        headers: withoutLength(answer.headers),
      });
    } catch (error) {
      ended(undefined, error instanceof Error ? error.message : String(error));
      throw error;
    }
  };
}

/** The body was read and is written anew. */
function withoutLength(headers: Readonly<Record<string, string>>): Record<string, string> {
  const unfit = ["content-length", "content-encoding", "transfer-encoding"];
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !unfit.includes(name.toLowerCase())));
}
