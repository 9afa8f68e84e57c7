import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { PassThrough } from "node:stream";
import { describe, expect, it, onTestFinished } from "vitest";
import { relayMcp } from "./mcp-relay.ts";

const ping = { jsonrpc: "2.0", id: 1, method: "ping" };

/** Starts a relay to a node that answers as `answer` says. The system test covers requests that succeed. */
async function startRelay(answer: (response: ServerResponse, request: IncomingMessage) => void) {
  const server = createServer((request, response) => answer(response, request));
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const input = new PassThrough();
  const printed: unknown[] = [];
  const terminal = { print: (text: string) => void printed.push(JSON.parse(text)), note() {} };
  const connection = { urls: [url], rootCertificate: null, userName: "ada", token: "secret" };
  const relayed = relayMcp(connection, { input, terminal, isReadOnly: true });
  return {
    server,
    printed,
    send: (message: unknown) => input.write(`${JSON.stringify(message)}\n`),
    async end() {
      input.end();
      await relayed;
      return printed;
    },
  };
}

describe("the MCP relay", () => {
  it.each([
    [401, { code: "UNAUTHENTICATED", detail: "The token has expired" }, "Log in again"],
    [400, { jsonrpc: "2.0", id: null, error: { code: -32_000, message: "Bad Request" } }, "Bad Request"],
  ])("turns status %i into an error for the request", async (status, body, text) => {
    const relay = await startRelay((response) => response.writeHead(status).end(JSON.stringify(body)));
    relay.send(ping);
    expect(await relay.end()).toMatchObject([{ id: 1, error: { message: expect.stringContaining(text) } }]);
  });

  it("keeps running after a malformed line and a dropped connection", async () => {
    const relay = await startRelay((response) => response.destroy());
    relay.send("hello");
    relay.send(ping);
    expect(await relay.end()).toMatchObject([
      { id: null, error: { code: -32_700 } },
      { id: 1, error: { message: expect.stringContaining("did not respond") } },
    ]);
  });

  it("reports a stream that breaks before its result", async () => {
    const relay = await startRelay((response) => {
      response
        .writeHead(200, { "content-type": "text/event-stream" })
        .write(": wait\n\n", () => response.destroy());
    });
    relay.send(ping);
    expect(await relay.end()).toMatchObject([{ id: 1, error: {} }]);
  });

  it("cancels a request by disconnecting", async () => {
    const relay = await startRelay(() => {});
    relay.send(ping);
    const [request, response] = (await once(relay.server, "request")) as [IncomingMessage, ServerResponse];
    expect(request.url).toBe("/mcp?readOnly=true");
    relay.send({ jsonrpc: "2.0", method: "notifications/cancelled", params: { requestId: 1 } });
    await once(response, "close");
    expect(await relay.end()).toEqual([]);
  });

  describe("with a question to the user", () => {
    const question = { jsonrpc: "2.0", id: "q", method: "elicitation/create" };
    const withdrawal = { jsonrpc: "2.0", method: "notifications/cancelled", params: { requestId: "q" } };
    const ask = (response: ServerResponse) =>
      void response
        .writeHead(200, { "content-type": "text/event-stream" })
        .write(`data: ${JSON.stringify(question)}\n\n`);

    it("withdraws it when the call is cancelled", async () => {
      const relay = await startRelay(ask);
      relay.send(ping);
      await expect.poll(() => relay.printed).toEqual([question]);
      relay.send({ ...withdrawal, params: { requestId: 1 } });
      await expect.poll(() => relay.printed).toEqual([question, withdrawal]);
    });

    it("exits when the input ends", async () => {
      const relay = await startRelay(ask);
      relay.send(ping);
      await expect.poll(() => relay.printed).toEqual([question]);
      expect(await relay.end()).toEqual([question, withdrawal]);
    });

    it("does not ask it after the input has ended", async () => {
      const relay = await startRelay(ask);
      relay.send(ping);
      expect(await relay.end()).toEqual([]);
    });
  });
});
