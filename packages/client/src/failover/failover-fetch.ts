import { EVENT_STREAM } from "@pi-controller/procedures/route";
import type { ClientFetch, ClientRequest, ClientResponse } from "../fetch-types.ts";
import { hostRandom, randomId } from "../time.ts";
import { ChangeOrder } from "./change-order.ts";
import type { Failover } from "./failover.ts";

interface Procedure {
  readonly http?: { readonly method: string; readonly path: string } | undefined;
}

/** The answers of a proxy whose node is down, and of a node that has left the mesh. */
const OUTAGE_STATUSES = [502, 503, 504];

/** Requests that do no harm if they run twice, or late. */
const HARMLESS = /^GET |^POST .*\/api\/v2\/(?:pins\/[^/]+\/renew|locks\/[^/]+\/(?:renew|release))$/;
/**
 * Changes that the node of a pin or device makes, whichever node receives them. So an idempotency key makes them safe to repeat
 * at another. The first group names the pin or device.
 */
const MADE_BY_OWNER = [
  /^(?:PUT|DELETE) .*\/api\/v2\/(pins\/[^/]+)(?:\/mode)?$/,
  /^POST .*\/api\/v2\/(pins\/[^/]+)\/(?:i2c|spi|transfer)$/,
  /^POST .*\/api\/v2\/(pins|pins\/batch|pin-stops|nodes\/[^/]+\/pin-stop|devices\/[^/]+\/state)$/,
];

/** Sends requests to the current node. Only those above and the `repeatable` procedures ever reach two nodes. */
export function failoverFetch(
  fetch: ClientFetch,
  failover: Failover,
  repeatable: readonly Procedure[] = [],
): ClientFetch {
  const harmless = [
    HARMLESS,
    ...repeatable.flatMap(({ http }) => (http === undefined ? [] : patternOf(http.method, http.path))),
  ];
  const order = new ChangeOrder(failover);

  async function send(url: URL, request: ClientRequest): Promise<ClientResponse> {
    const response = await fetch(failover.locate(url), request);
    if (response.headers.get("content-type")?.startsWith(EVENT_STREAM)) return watched(response, failover);
    const whole = await buffered(response, request);
    if (OUTAGE_STATUSES.includes(response.status)) {
      await failover.check(request.signal);
      request.signal.throwIfAborted();
    }
    return whole;
  }

  function sendToOwner(url: URL, request: ClientRequest, target: string): Promise<ClientResponse> {
    const headers = { "idempotency-key": randomId(hostRandom), ...request.headers };
    return order.run(target, (turn) => {
      const attempt = async (signal: AbortSignal) => {
        await turn(signal);
        return send(url, { ...request, headers: { ...headers, "client-epoch": failover.epoch }, signal });
      };
      return failover.run(attempt, { isRepeatable: true, signal: request.signal });
    });
  }

  return (url, request) => {
    const line = `${request.method} ${url.pathname}`;
    // The path of a call to a function is its caller's choice, and may look like any of these.
    const isApi = request.redirect !== "manual";
    const [target] = MADE_BY_OWNER.flatMap((route) => route.exec(line)?.[1] ?? []);
    if (isApi && target !== undefined) return sendToOwner(url, request, target);
    const isRepeatable = isApi ? harmless.some((route) => route.test(line)) : request.method === "GET";
    return failover.run((signal) => send(url, { ...request, signal }), {
      isRepeatable,
      signal: request.signal,
    });
  };
}

/** Ends a stream when its node is replaced, so that its reader reconnects. */
function watched(response: ClientResponse, failover: Failover): ClientResponse {
  const { body, headers, ok, status } = response;
  if (!body) return response;
  const replaced = new AbortController();
  const stopWatching = failover.watch(() => replaced.abort());
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  // An error reaches the reader through the stream.
  body.pipeTo(writable, { signal: replaced.signal }).then(stopWatching, stopWatching);
  return { headers, ok, status, body: readable, text: () => new Response(readable).text() };
}

function patternOf(method: string, path: string): RegExp {
  return new RegExp(`^${method} .*${path.replace(/\{\w+\}/g, "[^/]+")}$`);
}

/** Reads a JSON answer to its end, because a node can also die halfway through. Files and functions' answers remain streams. */
async function buffered(response: ClientResponse, { redirect }: ClientRequest): Promise<ClientResponse> {
  const { headers, ok, status } = response;
  const isJson = /[/+]json\b/.test(headers.get("content-type") ?? "");
  if (!isJson || headers.get("content-disposition") !== null || redirect === "manual") return response;
  const text = await response.text();
  return {
    headers,
    ok,
    status,
    text: () => Promise.resolve(text),
    get body() {
      return new Blob([text]).stream();
    },
  };
}
