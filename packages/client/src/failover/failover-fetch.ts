import type { ClientFetch, ClientRequest, ClientResponse } from "../fetch-types.ts";
import type { Failover } from "./failover.ts";

interface Procedure {
  readonly http?: { readonly method: string; readonly path: string } | undefined;
}

/** The answers of a proxy whose node is down, and of a node that has left the mesh. */
const OUTAGE_STATUSES = [502, 503, 504];

/** Sends requests to the current node. Only GET requests and the `repeatable` procedures ever reach two nodes. */
export function failoverFetch(
  fetch: ClientFetch,
  failover: Failover,
  repeatable: readonly Procedure[] = [],
): ClientFetch {
  const routes = repeatable.flatMap(({ http }) =>
    http === undefined ? [] : patternOf(http.method, http.path),
  );
  return (url, request) => {
    const { method } = request;
    const isRepeatable = method === "GET" || routes.some((route) => route.test(`${method} ${url.pathname}`));
    const send = async (signal: AbortSignal): Promise<ClientResponse> => {
      const response = await buffered(await fetch(failover.locate(url), { ...request, signal }), request);
      if (OUTAGE_STATUSES.includes(response.status)) {
        await failover.check(signal);
        signal.throwIfAborted();
      }
      return response;
    };
    return failover.run(send, { isRepeatable, signal: request.signal });
  };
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
