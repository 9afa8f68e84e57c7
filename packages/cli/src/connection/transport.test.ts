import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { setImmediate } from "node:timers/promises";
import type { TLSSocket } from "node:tls";
import { outsideAuthority } from "@pi-controller/trust/own-certificates-testing";
import { expect, it, onTestFinished } from "vitest";
import { connectAhead, transportOf } from "./transport.ts";

const authority = await outsideAuthority();
const trust = { rootCertificate: authority.root };

async function listen(server: Server, scheme = "http"): Promise<URL> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return new URL(`${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`);
}

/** Sends a request by a transport of its own. @returns the response's body */
async function ask(
  url: URL,
  method: string,
  body: string | Blob | null = null,
  keepAlive = false,
): Promise<string> {
  const response = await transportOf(trust, undefined, keepAlive).fetch(url, {
    method,
    headers: {},
    body,
    signal: new AbortController().signal,
    cache: "no-store",
    credentials: "same-origin",
    redirect: "error",
  });
  return response.text();
}

/** @returns the number of connections over which these bodies arrive */
async function connectionsFor(bodies: readonly (string | Blob | null)[]): Promise<number> {
  let connections = 0;
  const server = createServer((request, response) => request.resume().once("end", () => response.end()));
  const url = await listen(server.on("connection", () => connections++));
  for (const body of bodies) await ask(url, "POST", body);
  return connections;
}

/** A server that answers each request with its number, counting from 1, but closes the connection at those in `dropped`. */
async function serverDropping(...dropped: readonly number[]): Promise<URL> {
  let count = 0;
  return listen(
    createServer((request, response) => {
      if (dropped.includes(++count)) request.socket.destroy();
      else response.end(String(count));
    }),
  );
}

it("sends consecutive requests over one connection", async () => {
  expect(await connectionsFor([null, "{}", null])).toBe(1);
});

it("gives an upload a connection of its own", async () => {
  expect(await connectionsFor([null, new Blob(["file"])])).toBe(2);
});

it.each([false, true])(
  "resends a GET if its kept connection was closed (keepAlive: %s)",
  async (keepAlive) => {
    const url = await serverDropping(2);
    await ask(url, "GET", null, keepAlive);
    expect(await ask(url, "GET", null, keepAlive)).toBe("3");
  },
);

it("resends a GET only once", async () => {
  const url = await serverDropping(3, 4);
  await Promise.all([ask(url, "GET"), ask(url, "GET")]);
  await expect(ask(url, "GET")).rejects.toMatchObject({ code: "ECONNRESET" });
});

it("does not resend a GET that failed on a new connection", async () => {
  await expect(ask(await serverDropping(1), "GET")).rejects.toMatchObject({ code: "ECONNRESET" });
});

it.each(["POST", "PUT", "PATCH", "DELETE"])("does not resend a %s", async (method) => {
  const url = await serverDropping(2);
  await ask(url, "GET");
  await expect(ask(url, method)).rejects.toMatchObject({ code: "ECONNRESET" });
});

/** Connects ahead to a server that answers each request with its number. @returns also the server's ends of its connections */
async function connectedAhead(maxVersion: "TLSv1.2" | "TLSv1.3" = "TLSv1.3") {
  let count = 0;
  const sockets: TLSSocket[] = [];
  const certificate = await authority.issue(["pi.local"], { ipAddresses: ["127.0.0.1"] });
  const server = createTlsServer({ ...certificate, maxVersion }, (request, response) =>
    request.resume().once("end", () => response.end(String(++count))),
  ).on("secureConnection", (socket) => sockets.push(socket));
  const url = await listen(server, "https");
  expect(await connectAhead(trust, url, { keepAlive: true, timeoutMs: 5_000 })).toBeDefined();
  return { sockets, url };
}

it.each([0, 1, 2, 3])("uses a connection made ahead after %i turns of the event loop", async (turns) => {
  const { sockets, url } = await connectedAhead();
  for (let turn = 0; turn < turns; turn++) await setImmediate();
  expect(await ask(url, "POST", "{}", true)).toBe("1");
  expect(sockets).toHaveLength(1);
});

it("uses a connection made ahead with TLS 1.2, whose ticket is part of the handshake", async () => {
  const { sockets, url } = await connectedAhead("TLSv1.2");
  expect(await ask(url, "POST", "{}", true)).toBe("1");
  expect(sockets).toHaveLength(1);
});

it.each([
  ["change", "{}"],
  ["upload", new Blob(["file"])],
])("sends one %s if the connection made ahead has just been closed", async (_kind, body) => {
  const { sockets, url } = await connectedAhead();
  sockets[0]?.destroy();
  expect(await ask(url, "POST", body, true)).toBe("1");
});
