import { once } from "node:events";
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { type ClientHttp2Session, constants } from "node:http2";
import { buffer } from "node:stream/consumers";
import { connect as connectTls, type TLSSocket } from "node:tls";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { readBytes, readOptionalJsonBody } from "../http/body.ts";
import { HttpServer } from "../http/http-server.ts";
import { createRequestFilter } from "../http/request-filter.ts";
import { type ApiOptions, settingsOf } from "../options.ts";
import { answerOf, http2Session, overTls, sendHttp2 } from "../testing/tls-clients.ts";

const POST = { ":method": "POST" };

/** Starts a server on a virtual clock. Without `onRequest`, the test answers the requests, which it gets from `next`. */
async function start(limits: ApiOptions["limits"] = {}, onRequest?: RequestListener) {
  const clock = new VirtualClock();
  const settings = settingsOf({ host: "127.0.0.1", port: 0, version: "", plainHttp: "never", limits });
  const arrived: { readonly request: IncomingMessage; readonly response: ServerResponse }[] = [];
  const server = new HttpServer(
    {
      clock,
      random: seededRandom(1),
      logger: silentLogger,
      requestFilter: createRequestFilter({ clock }, settings),
      tls: overTls.tls,
      onRequest: onRequest ?? ((request, response) => void arrived.push({ request, response })),
      onUpgrade: () => {},
    },
    settings,
  );
  await server.start(new AbortController().signal);
  onTestFinished(() => server.stop());
  const url = server.url();
  return {
    clock,
    server,
    url,
    connect: () => http2Session(url),
    next: () => vi.waitUntil(() => arrived.shift()),
  };
}

const answerAtOnce: RequestListener = (_request, response) => response.end("done");
const closed = (emitter: ClientHttp2Session | TLSSocket) =>
  new Promise((resolve) => emitter.once("close", resolve));

const FRAME = { headers: 1, reset: 3, settings: 4, continuation: 9 };
/** `GET https://a/` in HPACK. */
const GET = Buffer.of(0x82, 0x87, 0x84, 0x01, 0x01, 0x61);
const END_STREAM_AND_HEADERS = 5;

function frame(type: number, flags: number, streamId: number, payload: Buffer = Buffer.alloc(0)): Buffer {
  const head = Buffer.of(0, 0, payload.length, type, flags, 0, 0, 0, 0);
  head.writeUInt32BE(streamId, 5);
  return Buffer.concat([head, payload]);
}

/** Opens a connection for frames that no client library would send. */
async function rawConnection(url: string): Promise<TLSSocket> {
  const port = Number(new URL(url).port);
  const socket = connectTls({ host: "127.0.0.1", port, ALPNProtocols: ["h2"], rejectUnauthorized: false });
  onTestFinished(() => void socket.destroy());
  socket.on("error", () => {}).write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
  socket.write(frame(FRAME.settings, 0, 0));
  await once(socket, "data");
  return socket;
}

describe("a request's body", () => {
  it.each([
    ["cancels the stream", constants.NGHTTP2_CANCEL],
    ["resets the stream without an error", constants.NGHTTP2_NO_ERROR],
  ])("is not taken as complete if the client %s", async (_what, code) => {
    const { next, url } = await start();
    const socket = await rawConnection(url);
    socket.write(frame(FRAME.headers, 4, 1, GET));
    const body = readBytes((await next()).request, 100);
    socket.write(frame(FRAME.reset, 0, 1, Buffer.of(0, 0, 0, code)));
    await expect(body).rejects.toMatchObject({ code: "CANCELLED" });
  });

  it("fails at once if the client left before anyone read it", async () => {
    const { connect, next } = await start();
    const session = connect();
    session.request(POST).on("error", () => {});
    const { request, response } = await next();
    session.destroy();
    await vi.waitUntil(() => response.closed && request.closed);
    await expect(readBytes(request, 100)).rejects.toMatchObject({ code: "CANCELLED" });
  });

  it("times out without affecting the connection's other requests", async () => {
    const { clock, connect, next } = await start();
    const session = connect();
    const slow = answerOf(session.request(POST));
    const { request, response } = await next();
    const failed = expect(readBytes(request, 100)).rejects.toMatchObject({ status: 408 });
    const other = answerOf(session.request());
    const waiting = await next();
    await clock.advance(30_000);
    await failed;
    for (const each of [response, waiting.response]) each.end("done");
    expect([(await slow).text, (await other).text]).toEqual(["done", "done"]);
  });

  it("is stopped once the response is complete", async () => {
    const { connect } = await start({}, answerAtOnce);
    const stream = connect().request(POST);
    stream.write("never finished");
    expect([(await answerOf(stream)).text, stream.rstCode]).toEqual(["done", constants.NGHTTP2_NO_ERROR]);
  });

  it("arrives in full when it is larger than the flow control window", async () => {
    const { connect, next } = await start();
    const sent = Buffer.alloc(3 * 2 ** 20, "abc");
    connect().request(POST).end(sent);
    expect((await buffer((await next()).request)).equals(sent)).toBe(true);
  });

  it("counts as missing if it is one empty frame", async () => {
    const { connect, next } = await start();
    connect().request(POST).end();
    expect(await readOptionalJsonBody((await next()).request, 100)).toEqual({});
  });

  it("is requested with 100 Continue only when the handler wants it", async () => {
    const { connect, next } = await start();
    const stream = connect().request({ ...POST, expect: "100-continue" });
    const onContinue = vi.fn<() => void>();
    stream.on("continue", onContinue);
    const { response } = await next();
    expect(onContinue).not.toHaveBeenCalled();
    response.writeContinue();
    await vi.waitUntil(() => onContinue.mock.calls.length === 1);
  });
});

describe("a request's headers", () => {
  it("join cookies that are sent separately", async () => {
    const { connect, next } = await start();
    const cookie = Array.from({ length: 180 }, (_, index) => `c${index}=1`);
    connect().request({ cookie });
    expect((await next()).request.headers.cookie).toBe(cookie.join("; "));
  });

  it.each([
    ["a Host that differs from the authority", { ":authority": "localhost", host: "evil.example" }],
    ["CONNECT", { ":method": "CONNECT", ":authority": "localhost:1" }],
  ])("are rejected for %s", async (_what, headers) => {
    const { connect } = await start({}, answerAtOnce);
    expect((await answerOf(connect().request(headers))).status).toBe(400);
  });

  const browser = { "sec-fetch-site": "none" };
  it.each([
    [421, "a browser that reuses it for another name of the certificate", { ...browser, host: "home.local" }],
    [200, "a browser that uses it for its own name", { ...browser, host: "Door.local.:8080" }],
    [200, "a program that sends another name", { host: "home.local" }],
    [200, "a proxy that sends another name", { ...browser, host: "home.local", "x-forwarded-for": "::1" }],
    [200, "a name that the certificate does not cover", { ...browser, host: "pi.example.org" }],
  ])("get %i on a connection from %s", async (status, _who, headers) => {
    const { url } = await start({}, answerAtOnce);
    expect((await sendHttp2(url, { headers, tls: { servername: "door.local" } })).status).toBe(status);
  });
});

describe("a response", () => {
  it("leaves out the headers of an HTTP/1.1 connection", async () => {
    const { url } = await start({}, (_request, response) => {
      response.setHeader("Connection", "keep-alive").setHeader("Transfer-Encoding", "chunked").end("done");
    });
    expect((await sendHttp2(url)).text).toBe("done");
  });

  it("fails at the client if it is cut short", async () => {
    const { connect, next } = await start();
    const stream = connect().request();
    const answer = answerOf(stream);
    const { response } = await next();
    response.write("a part");
    await once(stream, "data");
    response.destroy();
    await expect(answer).rejects.toThrow("NGHTTP2_INTERNAL_ERROR");
  });

  it("does not block other requests while a large one is unread", async () => {
    const { connect, next } = await start();
    const session = connect();
    const large = session.request();
    (await next()).response.end(Buffer.alloc(12 * 2 ** 20));
    const small = answerOf(session.request());
    (await next()).response.end("done");
    expect((await small).text).toBe("done");
    expect((await buffer(large)).length).toBe(12 * 2 ** 20);
  });

  it("is dropped if the client does not read it", async () => {
    const { connect, next } = await start({ stalledTimeoutMs: 200 });
    connect()
      .request()
      .on("error", () => {});
    const { response } = await next();
    response.end(Buffer.alloc(2 ** 20));
    await vi.waitUntil(() => response.closed);
    expect(response.writableFinished).toBe(false);
  });
});

describe("a connection", () => {
  it("is closed with GOAWAY when it has been idle", async () => {
    const { clock, connect, next } = await start();
    const session = connect();
    const answer = answerOf(session.request());
    const { response } = await next();
    await clock.advance(60_000);
    response.end("done");
    expect((await answer).text).toBe("done");
    const goaway = once(session, "goaway");
    await clock.advance(30_000);
    expect((await goaway)[0]).toBe(constants.NGHTTP2_NO_ERROR);
  });

  it("gets GOAWAY before a response that says to close it, and finishes its other requests", async () => {
    const { connect, next } = await start();
    const session = connect();
    const other = answerOf(session.request());
    const waiting = await next();
    const last = session.request();
    (await next()).response.setHeader("connection", "close").end();
    await once(last.resume(), "response");
    expect(session.closed).toBe(true);
    waiting.response.end("done");
    expect((await other).text).toBe("done");
  });

  it("is closed if its headers never end", async () => {
    const { clock, url } = await start();
    const socket = await rawConnection(url);
    socket.write(frame(FRAME.headers, 0, 1, GET));
    await Promise.all([closed(socket), clock.advance(32_000)]);
  });

  const many = (count: number, make: (streamId: number) => Buffer[]) =>
    Array.from({ length: count }, (_, index) => make(2 * index + 1)).flat();
  const cancel = Buffer.of(0, 0, 0, constants.NGHTTP2_CANCEL);
  it.each([
    [
      "resets",
      many(1_500, (id) => [
        frame(FRAME.headers, END_STREAM_AND_HEADERS, id, GET),
        frame(FRAME.reset, 0, id, cancel),
      ]),
    ],
    ["settings", many(3_000, () => [frame(FRAME.settings, 0, 0)])],
    [
      "continuation frames",
      [frame(FRAME.headers, 0, 1, GET), ...many(20, () => [frame(FRAME.continuation, 0, 1)])],
    ],
  ])("is closed after a flood of %s", async (_what, frames) => {
    const { url } = await start({}, answerAtOnce);
    const socket = await rawConnection(url);
    socket.write(Buffer.concat(frames));
    await closed(socket);
    expect((await sendHttp2(url)).text).toBe("done");
  });

  it("gets no more open requests than the server has room for", async () => {
    const { connect, next } = await start({ maxConnections: 1, maxSpareConnections: 0 });
    const session = connect();
    const first = answerOf(session.request());
    const { response } = await next();
    await expect(answerOf(session.request())).rejects.toThrow("NGHTTP2_REFUSED_STREAM");
    response.end();
    await first;
    session.request();
    await next();
  });

  it("gets a spare slot for a request beyond the limit", async () => {
    const { connect, next } = await start({ maxConnections: 1 });
    const session = connect();
    session.request();
    await next();
    const answer = answerOf(session.request());
    (await next()).response.end("done");
    expect((await answer).text).toBe("done");
  });

  it("finishes its open requests when the server stops", async () => {
    const { connect, next, server } = await start();
    const session = connect();
    const answer = answerOf(session.request());
    const { response } = await next();
    const stopped = server.stop();
    await once(session, "goaway");
    response.end("done");
    expect((await answer).text).toBe("done");
    await stopped;
  });
});
