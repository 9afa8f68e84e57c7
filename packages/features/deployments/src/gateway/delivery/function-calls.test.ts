// Calls to real servers on loopback: Node's for web functions, and gRPC's own library for `oprc.OprcFunction`.
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { text } from "node:stream/consumers";
import { type handleUnaryCall, Server, ServerCredentials, status } from "@grpc/grpc-js";
import { MAX_RELAYED_BYTES, type RelayRequest } from "@pi-controller/procedures/relay";
import { VirtualClock } from "@pi-controller/runtime/testing";
import type { MembershipState } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import { objectName } from "../../runtime/names.ts";
import { type Call, type InvocationTarget, NotDelivered } from "../call.ts";
import { CallMeter } from "../call-meter.ts";
import { invokeWeb, sampleCall, sampleRelayRequest, sampleSite } from "../gateway.fixture.ts";
import { FunctionCalls } from "./function-calls.ts";

const HOST = "127.0.0.1";
const AUTHORITY = `${objectName("hello", "web")}.apps.svc.cluster.local`;

async function webFunction(listener: RequestListener): Promise<number> {
  const server = createServer(listener).listen(0, HOST);
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}

/** A port that refuses connections. It is the local end of a connection, so no other program can listen on it meanwhile. */
async function closedPort(): Promise<number> {
  const socket = connect({ host: HOST, localAddress: HOST, port: await webFunction(() => undefined) });
  onTestFinished(() => void socket.destroy());
  await once(socket, "connect");
  return (socket.address() as AddressInfo).port;
}

function grpcFunction(handler: handleUnaryCall<Buffer, Uint8Array>): Promise<number> {
  const server = new Server();
  for (const method of ["InvokeFn", "InvokeObj"]) {
    const serialize = (bytes: Uint8Array): Buffer => Buffer.from(bytes);
    server.register(`/oprc.OprcFunction/${method}`, handler, serialize, serialize, "unary");
  }
  onTestFinished(() => server.forceShutdown());
  return new Promise((resolve, reject) => {
    server.bindAsync(`${HOST}:0`, ServerCredentials.createInsecure(), (error, port) =>
      error ? reject(error) : resolve(port),
    );
  });
}

/** The replicas are on the nodes `home-1`, `home-2` and so on. */
function callsTo(protocol: "grpc" | "http", ...ports: number[]) {
  const clock = new VirtualClock();
  const meter = new CallMeter();
  const states: Record<string, MembershipState> = {};
  const pods = ports.map((port, index) => ({ host: HOST, port, nodeName: `home-${index + 1}` }));
  const calls = new FunctionCalls({
    clock,
    meter,
    membership: { stateOf: (node) => states[node] ?? "alive" },
    endpoints: { endpointsOf: async () => pods, podsOf: () => pods },
  });
  onTestFinished(() => calls.close());
  const site = sampleSite("home", { web: { protocol } });
  return {
    clock,
    figures: () => meter.figures()[0],
    invoke: (request: Partial<RelayRequest> = {}, call: Partial<Call<InvocationTarget>> = {}) =>
      calls.invoke(sampleCall({ request: sampleRelayRequest(request), ...call }), site),
    kill: (node: string) => {
      states[node] = "dead";
      calls.onMembershipChange(node);
    },
  };
}

const textOf = (body: Uint8Array): string => Buffer.from(body).toString();

describe("a web function", () => {
  it("receives the caller and class, and its response is returned for any status", async () => {
    const port = await webFunction((request, response) => {
      const { headers, method, url } = request;
      void text(request).then((body) =>
        response.writeHead(503, { etag: "7" }).end(JSON.stringify({ body, headers, method, url })),
      );
    });
    const { figures, invoke } = callsTo("http", port);
    const request = { method: "DELETE", subPath: "/a%20b", query: "x=1", body: Buffer.from("why") };
    const response = await invoke(request, { target: { ...invokeWeb, objectId: "order-7" } });
    expect(response).toMatchObject({ status: 503, headers: { etag: "7", "x-function-status": "HTTP" } });
    expect(JSON.parse(textOf(response.body))).toMatchObject({
      method: "DELETE",
      url: "/a%20b?x=1",
      body: "why",
      headers: { host: AUTHORITY, "x-caller": "ada", "x-class": "hello.hello", "x-object-id": "order-7" },
    });
    expect(figures()).toMatchObject({ deployment: "hello", function: "web", requests: 1, errors: 1 });
  });

  it("has its redirects to its own host name rewritten as relative URLs", async () => {
    const port = await webFunction(({ headers }, response) =>
      response.writeHead(302, { location: `http://${headers.host}/login?a=1` }).end(),
    );
    expect((await callsTo("http", port).invoke()).headers["location"]).toBe("/login?a=1");
  });

  it.each<[string, RequestListener]>([
    ["no complete response", ({ socket }) => socket.destroy()],
    ["no complete response", ({ socket }) => socket.end("HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nshort")],
    ["no complete response", ({ socket }) => socket.end("nonsense\r\n\r\n")],
    ["invalid status 999", (_request, response) => response.writeHead(999).end()],
    ["is larger than", (_request, response) => response.end(Buffer.alloc(MAX_RELAYED_BYTES + 1))],
    [
      "another protocol",
      (_request, response) => response.writeHead(101, { connection: "upgrade", upgrade: "x" }).end(),
    ],
  ])("is not retried after a bad response: %s", async (message, listener) => {
    const healthy = await webFunction((_request, response) => response.end());
    await expect(callsTo("http", await webFunction(listener), healthy).invoke()).rejects.toThrow(message);
  });
});

describe("a gRPC function", () => {
  const respondWith = (message: string) =>
    grpcFunction((_call, respond) => respond(null, Buffer.from(message, "latin1")));

  it.each([
    ["InvokeFn", undefined, ""],
    ["InvokeObj", "a", "\x3a\x01a"],
  ])("is called with %s in the oaas-rs wire format", async (method, objectId, objectField) => {
    const received: string[] = [];
    const port = await grpcFunction((call, respond) => {
      received.push(call.getPath(), call.request.toString("latin1"));
      respond(null, Buffer.from("\x0a\x02ho\x1a\x0c\x0a\x04ETag\x12\x04etag\x22\x01i", "latin1"));
    });
    const target = { ...invokeWeb, partition: 3, objectId };
    const response = await callsTo("grpc", port).invoke({ body: Buffer.from("hi") }, { target });
    const options =
      "\x2a\x0f\x0a\x08x-caller\x12\x03ada\x2a\x24\x0a\x10x-correlation-id\x12\x100123456789abcdef";
    expect(received).toEqual([
      `/oprc.OprcFunction/${method}`,
      `\x08\x03\x1a\x0bhello.hello\x22\x03web${options}\x32\x02hi${objectField}`,
    ]);
    expect(textOf(response.body)).toBe("ho");
    expect(response.headers).toEqual({
      "content-type": "application/octet-stream",
      etag: "etag",
      "x-function-status": "OKAY",
    });
  });

  it.each([
    [1, 400, "INVALID_REQUEST"],
    [2, 500, "APP_ERROR"],
    [3, 502, "SYSTEM_ERROR"],
    [9, 502, "SYSTEM_ERROR"],
  ])("has its status %i returned as %i", async (own, http, name) => {
    const port = await respondWith(
      `\x10${String.fromCharCode(own)}\x1a\x19\x0a\x11x-function-status\x12\x04OKAY`,
    );
    expect(await callsTo("grpc", port).invoke()).toMatchObject({
      status: http,
      headers: { "x-function-status": name },
    });
  });

  it.each([
    [status.NOT_FOUND, "NOT_FOUND"],
    [status.UNAUTHENTICATED, "UNAVAILABLE"],
  ])("has its gRPC error %i reported as %s", async (code, expected) => {
    const port = await grpcFunction((_call, respond) => respond({ code, details: "no tea" }));
    const message = expect.stringContaining('"no tea"') as string;
    await expect(callsTo("grpc", port).invoke()).rejects.toMatchObject({ code: expected, message });
  });

  it("fails on an invalid response message or a method other than POST", async () => {
    const { invoke } = callsTo("grpc", await respondWith("\x12\x04text"));
    await expect(invoke()).rejects.toThrow("not a valid InvocationResponse");
    await expect(invoke({ method: "GET" })).rejects.toThrow("call it with POST");
  });

  it("fails with a hint to set protocol: http if it is really a web server", async () => {
    const { invoke } = callsTo("grpc", await webFunction((_request, response) => response.end()));
    await expect(invoke()).rejects.toThrow("protocol: http");
  });
});

describe.each(["http", "grpc"] as const)("a call over %s", (protocol) => {
  const healthy = () =>
    protocol === "http"
      ? webFunction((_request, response) => response.end())
      : grpcFunction((_call, respond) => respond(null, new Uint8Array()));
  async function silent() {
    const arrived = Promise.withResolvers<void>();
    const cancelled = Promise.withResolvers<void>();
    const hold = (call: NodeJS.EventEmitter, event: string): void => {
      call.once(event, () => cancelled.resolve());
      arrived.resolve();
    };
    const port = await (protocol === "http"
      ? webFunction((_request, response) => hold(response, "close"))
      : grpcFunction((call) => hold(call, "cancelled")));
    return { port, arrived: arrived.promise, cancelled: cancelled.promise };
  }

  it("goes to another replica if one refuses the connection", async () => {
    const { figures, invoke } = callsTo(protocol, await closedPort(), await healthy());
    expect((await invoke()).status).toBe(200);
    expect(figures()).toMatchObject({ requests: 1, errors: 0 });
    await expect(callsTo(protocol, await closedPort()).invoke()).rejects.toBeInstanceOf(NotDelivered);
  });

  it("times out at its deadline", async () => {
    const { arrived, cancelled, port } = await silent();
    const { clock, figures, invoke } = callsTo(protocol, port);
    const failure = invoke().catch((error: unknown) => error);
    await arrived;
    await clock.advance(30_000);
    expect(await failure).toMatchObject({ code: "DEADLINE_EXCEEDED" });
    expect(figures()).toMatchObject({ errors: 1, latencySumMs: 30_000 });
    await cancelled;
  });

  it("is cancelled when its caller aborts, without counting as a function error", async () => {
    const { arrived, cancelled, port } = await silent();
    const { figures, invoke } = callsTo(protocol, port);
    const caller = new AbortController();
    const failure = invoke({}, { signal: caller.signal }).catch((error: unknown) => error);
    await arrived;
    caller.abort();
    expect(await failure).toMatchObject({ code: "CANCELLED" });
    expect(figures()).toMatchObject({ requests: 1, errors: 0 });
    await cancelled;
  });

  it("fails as soon as its node is down, and later calls avoid that node", async () => {
    const { arrived, port } = await silent();
    const { invoke, kill } = callsTo(protocol, port, await healthy());
    const call = invoke();
    await arrived;
    kill("home-1");
    await expect(call).rejects.toThrow("It may have run");
    for (let count = 0; count < 3; count++) expect((await invoke()).status).toBe(200);
  });
});
