import type { MeshOptions } from "@pi-controller/cli-kit";
import { type Client, type ClientOptions, createClient } from "@pi-controller/client";
import { failoverFetch, failoverSocket } from "@pi-controller/client/failover-parts";
import type { Connection } from "./contexts.ts";
import { failoverOf } from "./failover.ts";
import { socketClassOf, transportOf } from "./transport.ts";

const TIMEOUTS = { timeoutMs: 30_000, passwordTimeoutMs: 90_000 } as const;

export interface ConnectOptions extends MeshOptions, Pick<ClientOptions, "onCodeNeeded"> {
  /** Whether the command follows a WebSocket. */
  readonly streams?: boolean;
  /** Never move to another node, because the command waits for work that only this one knows about. */
  readonly staysOnNode?: boolean;
  /** For an emergency stop, which must not wait for a node that hangs. */
  readonly isUrgent?: boolean;
  /** The longest delay before a stream reconnects. */
  readonly retryMaximumMs?: number;
}

/** Creates a client for the first node of a connection. It moves on if that node goes down. */
export async function connectTo(
  connection: Connection,
  {
    isUrgent = false,
    keepAlive = false,
    repeatable = [],
    staysOnNode = false,
    streams = false,
    ...clientOptions
  }: ConnectOptions = {},
): Promise<Client> {
  const { socketPath, token, urls } = connection;
  const [baseUrl = ""] = urls;
  const { failover, trust } = failoverOf(connection, {
    isQuick: isUrgent || streams || repeatable.length > 0,
    staysOnNode,
  });
  const transport = {
    fetch: failoverFetch(transportOf(trust, socketPath, keepAlive).fetch, failover, repeatable),
    ...(streams && { WebSocket: failoverSocket(await socketClassOf(trust, socketPath), failover) }),
  };
  const credentials = token === null ? {} : { credentials: { bearer: token } };
  return createClient({ ...transport, baseUrl, ...credentials, ...TIMEOUTS, ...clientOptions });
}
