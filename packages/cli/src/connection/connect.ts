import { connect } from "node:net";
import type { MeshOptions } from "@pi-controller/cli-kit";
import { type Client, createClient } from "@pi-controller/client";
import type { Connection } from "./contexts.ts";
import { streamingTransportOf, transportOf } from "./transport.ts";

const TIMEOUT_MS = 30_000;

export interface ConnectOptions extends MeshOptions {
  /** Whether the command follows a WebSocket. */
  readonly streams?: boolean;
}

/** Creates a client for the first node of the mesh that is reachable. */
export async function connectTo(
  { rootCertificate, socketPath, token, urls }: Connection,
  { keepAlive = false, streams = false }: ConnectOptions = {},
): Promise<Client> {
  const transport = streams
    ? await streamingTransportOf(rootCertificate, socketPath)
    : transportOf(rootCertificate, socketPath, keepAlive);
  const baseUrl = await reachableUrl(urls);
  const credentials = token === null ? {} : { credentials: { bearer: token } };
  return createClient({ ...transport, baseUrl, ...credentials, timeoutMs: TIMEOUT_MS });
}

/** Delay before the next node is tried. A running node on a LAN accepts within a few ms. */
const NEXT_AFTER_MS = 300;
const GIVE_UP_AFTER_MS = 5_000;

/**
 * Picks the first node that accepts a connection, so that one that is off does not delay the command.
 *
 * @returns the first URL if none answers, so that its error is reported
 */
export async function reachableUrl(urls: readonly string[]): Promise<string> {
  const [first = ""] = urls;
  if (urls.length < 2) return first;
  const { promise, resolve } = Promise.withResolvers<string>();
  const attempts = urls.map((url, index) => {
    const { hostname, port, protocol } = new URL(url);
    const host = hostname.replace(/^\[|\]$/g, "");
    const start = () => {
      const socket = connect({ host, port: Number(port) || (protocol === "https:" ? 443 : 80) });
      socket.once("connect", () => resolve(url)).on("error", () => {});
      return socket;
    };
    if (index === 0) return { socket: start() };
    const attempt: { socket?: ReturnType<typeof connect>; timer?: NodeJS.Timeout } = {};
    attempt.timer = setTimeout(() => {
      attempt.socket = start();
    }, index * NEXT_AFTER_MS);
    return attempt;
  });
  const end = setTimeout(() => resolve(first), GIVE_UP_AFTER_MS);
  try {
    return await promise;
  } finally {
    clearTimeout(end);
    for (const attempt of attempts) {
      if ("timer" in attempt) clearTimeout(attempt.timer);
      attempt.socket?.destroy();
    }
  }
}
