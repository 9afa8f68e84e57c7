import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { transportOf } from "./transport.ts";

/** @returns the number of connections over which these bodies arrive, each sent by a transport of its own */
async function connectionsFor(bodies: readonly (string | Blob | null)[]): Promise<number> {
  let connections = 0;
  const server = createServer((request, response) => request.resume().once("end", () => response.end()));
  await once(server.on("connection", () => connections++).listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  for (const body of bodies) {
    const response = await transportOf({ rootCertificate: null }).fetch(url, {
      method: "POST",
      headers: {},
      body,
      signal: new AbortController().signal,
      cache: "no-store",
      credentials: "same-origin",
      redirect: "error",
    });
    await response.text();
  }
  return connections;
}

it("sends consecutive requests over one connection", async () => {
  expect(await connectionsFor([null, "{}", null])).toBe(1);
});

it("gives an upload a connection of its own", async () => {
  expect(await connectionsFor([null, new Blob(["file"])])).toBe(2);
});
