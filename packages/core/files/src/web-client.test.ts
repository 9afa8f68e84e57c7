import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { Readable } from "node:stream";
import { inspect } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { WebClient } from "./web-client.ts";

const { signal } = new AbortController();
const web = new WebClient({});

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it("follows a redirect", async () => {
  const url = await serve((request, response) => {
    if (request.url === "/new") response.end("moved");
    else response.writeHead(302, { location: "/new" }).end();
  });
  expect(await web.text(`${url}/old`, 100, signal)).toBe("moved");
});

it.each([
  ["a loop of redirects", "/again", "too many redirects"],
  ["a redirect to an invalid address", "http://[", "invalid address"],
])("gives up on %s", async (_, location, reason) => {
  const url = await serve((_request, response) => void response.writeHead(302, { location }).end());
  await expect(web.text(url, 100, signal)).rejects.toThrow(reason);
});

it("closes the connection of an endless response", async () => {
  const closed = Promise.withResolvers<void>();
  const url = await serve((_request, response) => {
    const endless = new Readable({ read: () => void endless.push("x".repeat(1_000)) });
    endless.pipe(response).on("close", () => closed.resolve());
  });
  await expect(web.text(url, 10_000, signal)).rejects.toThrow("the response is too large");
  await closed.promise;
});

it("stops waiting for a stalled response when the signal aborts", async () => {
  const timeout = new AbortController();
  const url = await serve((_request, response) => void response.write("{", () => timeout.abort()));
  await expect(web.text(url, 100, timeout.signal)).rejects.toThrow("the request timed out");
});

it("goes through the proxy in its environment, which it asks not to answer from its cache", async () => {
  const origin = await serve((_request, response) => void response.end("direct"));
  const proxy = await serve(
    ({ headers, url }, response) => void response.end(`${url} ${headers["cache-control"]}`),
  );
  expect(await new WebClient({ HTTP_PROXY: proxy }).text(`${origin}/file`, 100, signal)).toBe(
    `${origin}/file no-cache`,
  );
});

it("fails if the server switches protocols", async () => {
  const url = await serve(({ socket }) => {
    socket.write("HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: other\r\n\r\n");
  });
  await expect(web.text(url, 100, signal)).rejects.toThrow("the connection was closed");
});

it("reports an invalid proxy address without its password", async () => {
  const url = await serve((_request, response) => void response.end("direct"));
  const client = new WebClient({ HTTP_PROXY: "http://me:sec#ret@127.0.0.1:3128" });
  const error = await client.text(url, 100, signal).catch((thrown: unknown) => thrown);
  expect(String(error)).toContain("HTTP_PROXY or HTTPS_PROXY is not a valid address");
  expect(inspect(error)).not.toContain("sec#ret");
});
