// `@pi-controller/client/failover`. It is an entry point of its own, because a web page can talk only to the node that served it.

import { fieldError } from "@pi-controller/schema";
import type { ClientOptions } from "./connection.ts";
import { type Client, createClient } from "./create-client.ts";
import { Failover } from "./failover/failover.ts";
import { failoverFetch } from "./failover/failover-fetch.ts";
import { failoverSocket } from "./failover/failover-socket.ts";
import { NodeDirectory } from "./failover/node-directory.ts";
import { isLoopbackUrl } from "./failover/node-urls.ts";
import type { ClientFetch } from "./fetch-types.ts";
import { hostClock } from "./time.ts";

export interface FailoverClientOptions extends ClientOptions {
  /** Other nodes, in case the one at `baseUrl` is already down when the program starts. */
  readonly fallbackUrls?: readonly (string | URL)[];
}

/** Ends a check in which no node answers, so that the next one can begin. */
const PROBE_TIMEOUT_MS = 3_000;

/**
 * Like `createClient`, but learns the mesh's other nodes, and moves its requests and streams to one of them when its node goes down.
 * That takes about a second. Reads, renewals and changes of pins and devices are sent again; other changes only if they cannot
 * have reached the first node.
 *
 * @throws MeshError INVALID_ARGUMENT naming `fallbackUrls`
 * @example
 * const client = createFailoverClient({ baseUrl: "https://pi-a.local:8080", credentials: { bearer: token } });
 */
export function createFailoverClient({ fallbackUrls = [], ...options }: FailoverClientOptions): Client {
  const { clock = hostClock, credentials } = options;
  const send: ClientFetch = options.fetch ?? ((url, request) => fetch(url, request));
  const baseUrl = baseOf(options.baseUrl);
  const directory = new NodeDirectory(
    { clock, fetch: send },
    { credentials, givenUrls: [baseUrl, ...checkedUrls(fallbackUrls)], probeTimeoutMs: PROBE_TIMEOUT_MS },
  );
  const failover = new Failover({ clock, directory }, baseUrl);
  const client = createClient({
    ...options,
    fetch: failoverFetch(send, failover),
    WebSocket: failoverSocket(options.WebSocket ?? WebSocket, failover),
  });
  const connect: Client["gpio"]["connect"] = (node, channelOptions) =>
    client.gpio.connect(node, { resends: true, ...channelOptions });
  return { ...client, gpio: { ...client.gpio, connect } };
}

function checkedUrls(urls: readonly (string | URL)[]): string[] {
  const isSafe = (url: string) =>
    URL.canParse(url) && (/^https:/i.test(url) || (/^http:/i.test(url) && isLoopbackUrl(url)));
  if (Array.isArray(urls) && urls.map(String).every(isSafe)) return urls.map(baseOf);
  const problem = "must be a list of HTTPS URLs, such as https://pi-b.local:8080";
  throw fieldError("Invalid option fallbackUrls", "fallbackUrls", problem);
}

function baseOf(url: string | URL): string {
  return new URL(url).href.replace(/\/$/, "");
}
