import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import type { GpioView } from "@pi-controller/pins/contract";
import { RateLimiter } from "@pi-controller/runtime";
import type { MeshAccess } from "../../scripts/mesh-setup.ts";
import { type Cleanup, PeerProcess } from "../support/peer-process.ts";
import { type Names, named } from "./match.ts";

/** A request as a client sent it. Ids are replaced with their names. */
export interface SentRequest {
  /** Method, path and sorted query. */
  readonly ask: string;
  readonly body?: unknown;
}

/**
 * A mesh of one peer, `pi-a`, behind a proxy that notes every request. Reads reach the peer, so that clients can look up names.
 * Everything else is answered with 404, so that a client can send any change and the mesh stays the same.
 */
export interface WatchedPeer {
  /** The proxy's URL. */
  readonly url: string;
  /** The peer's own URL. */
  readonly peerUrl: string;
  readonly access: MeshAccess;
  /** `node`, `admin-id`, `lamp` and `lamp-token` (a reservation of GPIO17), `proxy-url` and `peer-url`. */
  readonly names: Names;
  /** Returns the requests since the last call. */
  takeRequests(): SentRequest[];
}

/** Reads that get 404 too. The first builds a whole package of the peer, and the outcome of the others depends on timing or the machine. */
const REFUSED_READS = /^\/api\/v2\/(installation|locks|lock-voters|topology\/probe|nodes\/\w+\/doctor)\b/;

/** Below the peer's limit for one address, which a fast machine exceeds. The rest is for requests that bypass the proxy. */
const PROXY_RATE = { burst: 300, perSecond: 90, maxSenders: 1 };

/** @param program runs the peer; this repository's by default */
export async function startWatchedPeer(cleanup: Cleanup, program?: readonly string[]): Promise<WatchedPeer> {
  const options = { name: "pi-a", dataDirectory: cleanup.temporaryDirectory(), flags: ["--no-mdns"] };
  const peer = cleanup.peer(await PeerProcess.start({ ...options, ...(program && { program }) }));
  const access = await peer.claim("garden");
  const names = await reserveLamp(peer);
  const requests: SentRequest[] = [];
  const limiter = new RateLimiter(PROXY_RATE);
  const server = createServer((request, response) => {
    void noted(request)
      .then((sent) => requests.push(named(sent, names)))
      .then(() => awaitTurn(limiter))
      .then(() => answer(peer, request, response))
      .catch(() => response.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  cleanup.add(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  names.set("proxy-url", url).set("peer-url", peer.url);
  return { url, peerUrl: peer.url, access, names, takeRequests: () => requests.splice(0) };
}

async function awaitTurn(limiter: RateLimiter): Promise<void> {
  const take = () => limiter.take("proxy", performance.now());
  for (let waitMs = take(); waitMs > 0; waitMs = take()) await sleep(waitMs);
}

async function reserveLamp(peer: PeerProcess): Promise<Names> {
  const { node, principal } = await peer.session();
  const terms = { node, resource: "GPIO17", mode: { kind: "output" }, ttlMs: null };
  const lamp = (await peer.send("POST", "/api/v2/pins", terms)).body as GpioView;
  return new Map([
    ["node", node],
    ["admin-id", principal?.userId ?? ""],
    ["lamp", lamp.id],
    ["lamp-token", lamp.token ?? ""],
  ]);
}

async function noted(request: IncomingMessage): Promise<SentRequest> {
  const url = new URL(request.url ?? "/", "http://localhost");
  url.searchParams.sort();
  const ask = `${request.method} ${url.pathname}${url.search}`;
  const body = await text(request);
  if (body === "") return { ask };
  return { ask, body: request.headers["content-type"]?.includes("json") ? JSON.parse(body) : body };
}

async function answer(peer: PeerProcess, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { method, url = "/", headers } = request;
  const path = method === "GET" && !REFUSED_READS.test(url) ? url : "/api/v2/no-such-route";
  const { accept = "*/*", authorization } = headers;
  const answered = await fetch(peer.url + path, {
    headers: { accept, ...(authorization && { authorization }) },
  });
  // The SDK of 0.4.0 asks /api/v1 again if an error lacks `api-version`.
  const passed = [...answered.headers].filter(([name]) =>
    ["content-type", "etag", "api-version"].includes(name),
  );
  response.writeHead(answered.status, Object.fromEntries(passed)).end(await answered.bytes());
}
