import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import { connect as connectTls } from "node:tls";
import { gzipSync } from "node:zlib";
import { fromBinary, toJson } from "@bufbuild/protobuf";
import { anyUnpack, ValueSchema } from "@bufbuild/protobuf/wkt";
import { compressionAlgorithms, type ServiceError, status } from "@grpc/grpc-js";
import { createSetupApi } from "@pi-controller/http/setup";
import { memorySetup } from "@pi-controller/http/testing";
import { type CallContext, implement, procedure } from "@pi-controller/procedures";
import { seededRandom, silentLogger, systemClock } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import * as z from "zod";
import { BadRequestSchema, RetryInfoSchema, StatusSchema } from "./generated/google/rpc/status_pb.ts";
import {
  Health,
  HealthCheckResponse_ServingStatus as Serving,
} from "./generated/grpc/health/v1/health_pb.ts";
import { ProcedureService } from "./generated/pi_controller/v1/procedures_pb.ts";
import { selfSigned, startEdge, type TestEdge } from "./testing/start-edge.ts";

const { call, describeProcedure, listProcedures } = ProcedureService.method;
const { check } = Health.method;
const PATIENT = { timeout: 20_000 };

const fields = {
  summary: "Make a thing",
  input: z.strictObject({ size: z.int().min(1).default(1), text: z.string().optional() }),
  output: z.unknown(),
  right: { verb: "create", resource: "jobs" },
} as const;
const make = procedure({ ...fields, name: "things.make", http: { method: "POST", path: "/api/v2/things" } });
const halt = procedure({ ...make, name: "things.halt", isUrgent: true });
const internal = procedure({ ...fields, name: "things.internal" });
const request = { procedure: make.name };

function startThings(
  run: (input: unknown, context: CallContext) => unknown = (input) => input,
  setting = {},
) {
  return startEdge(
    [make, halt, internal].map((definition) => implement(definition, run)),
    setting,
  );
}

async function failureOf(answer: Promise<unknown>) {
  const error = await answer.then(
    () => expect.unreachable(),
    (thrown: ServiceError) => thrown,
  );
  const [bytes] = error.metadata.get("grpc-status-details-bin");
  return { error, details: fromBinary(StatusSchema, bytes as Buffer).details };
}

async function handshake({ port }: Pick<TestEdge, "port">, ALPNProtocols: string[]) {
  const socket = connectTls({ host: "127.0.0.1", port, ALPNProtocols, rejectUnauthorized: false });
  onTestFinished(() => void socket.destroy());
  await once(socket, "secureConnect");
  return socket;
}

function connectTo({ port }: Pick<TestEdge, "port">): ClientHttp2Session {
  const session = connectHttp2(`https://127.0.0.1:${port}`, { rejectUnauthorized: false });
  onTestFinished(() => session.destroy());
  return session;
}

async function statusOfGet(session: ClientHttp2Session, path: string): Promise<unknown> {
  const [headers] = await once(session.request({ ":path": path }).resume(), "response");
  return headers[":status"];
}

/** Sends the headers of a call, and holds back its message. */
function stall(edge: Pick<TestEdge, "port">, headers: Readonly<Record<string, string>>, method = "List") {
  const session = connectTo(edge);
  const path = `/grpc.health.v1.Health/${method}`;
  const stream = session.request({
    ":method": "POST",
    ":path": path,
    "content-type": "application/grpc",
    ...headers,
  });
  return {
    session,
    stream,
    code: once(stream, "response").then(([response]) => Number(response["grpc-status"])),
    /** The frame of an empty message. */
    finish: () => stream.end(Buffer.alloc(5)),
  };
}

describe("the shared port", () => {
  it("loads gRPC once, for the first call, and not for other HTTP/2 requests", async () => {
    const edge = await startEdge();
    expect(await statusOfGet(connectTo(edge), "/healthz")).toBe(200);
    expect(edge.state.loads).toBe(0);
    await Promise.all([edge.connect("ada").call(check, {}), edge.connect("ada").call(check, {})]);
    expect(edge.state.loads).toBe(1);
  });

  it("serves calls and other requests on one connection, as a proxy sends them", async () => {
    const { finish, session, stream } = stall(await startEdge(), { authorization: "Bearer token-ada" });
    expect(await statusOfGet(session, "/healthz")).toBe(200);
    finish();
    const [trailers] = await once(stream.resume(), "trailers");
    expect(trailers["grpc-status"]).toBe("0");
  });

  it("answers UNAVAILABLE on an unclaimed node", async () => {
    const certificate = await selfSigned();
    const tls = { secureContext: () => certificate, observe: () => () => {} };
    const api = createSetupApi(
      { setup: memorySetup(), tls, clock: systemClock(), random: seededRandom(1), logger: silentLogger },
      { host: "127.0.0.1", port: 0, version: "0.1.0" },
    );
    await api.start(new AbortController().signal);
    onTestFinished(() => api.stop());
    const port = Number(new URL(api.url()).port);
    expect(await stall({ port }, {}).code).toBe(status.UNAVAILABLE);
  });

  it("uses a renewed certificate for new connections, and keeps the old ones", async () => {
    const edge = await startEdge();
    const client = edge.connect("ada");
    await client.call(check, {});
    edge.state.certificate = await selfSigned();
    edge.renewCertificate();
    const { fingerprint256 } = new X509Certificate(edge.state.certificate.cert);
    await vi.waitFor(async () => {
      expect((await handshake(edge, ["h2"])).getPeerCertificate().fingerprint256).toBe(fingerprint256);
    }, PATIENT);
    await client.call(check, {});
    await edge.connect("ada").call(check, {});
  });

  it("counts connections against the port's limit, until their clients close them", async () => {
    const edge = await startEdge([], { limits: { maxConnections: 1, maxSpareConnections: 0 } });
    const first = await handshake(edge, ["h2"]);
    await expect(handshake(edge, ["h2"])).rejects.toThrow();
    first.resume().end();
    await vi.waitFor(() => handshake(edge, ["h2"]), PATIENT);
  });

  it("closes a connection that never authenticates", async () => {
    const portClock = new VirtualClock();
    const edge = await startEdge([], { portClock });
    const [stranger, user] = [stall(edge, {}), stall(edge, { authorization: "Bearer token-ada" })];
    await vi.waitFor(() => expect(edge.security.presented).toHaveLength(2), PATIENT);
    await stranger.code;
    stranger.session.on("error", () => {});
    await portClock.advance(30_000);
    await vi.waitFor(() => expect(stranger.session.destroyed).toBe(true), PATIENT);
    user.finish();
    const [trailers] = await once(user.stream.resume(), "trailers");
    expect(trailers["grpc-status"]).toBe("0");
  });

  it("survives a client that does not speak HTTP/2", async () => {
    const edge = await startEdge();
    const socket = await handshake(edge, ["h2"]);
    socket.on("error", () => {}).write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
    await new Promise((resolve) => socket.resume().once("close", resolve));
    await edge.connect("ada").call(check, {});
  });

  it("applies the allowed networks to the client address from a trusted proxy", async () => {
    const edge = await startEdge([], { allowedNetworks: ["192.0.2.0/24"], trustedProxies: ["127.0.0.1"] });
    const from = (address: string) =>
      edge.connect("ada").call(check, {}, { metadata: { "x-forwarded-for": address } });
    await from("192.0.2.7");
    await expect(from("192.0.2.7, 198.51.100.7")).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
    expect(edge.security.records).toMatchObject([{ address: "198.51.100.7", outcome: "denied" }]);
  });

  it("silently rejects a forwarded call whose client address is not valid metadata", async () => {
    const printed = vi.spyOn(console, "error");
    const edge = await startEdge([], { trustedProxies: ["127.0.0.1"] });
    const forwarded = { "x-forwarded-proto": "https", "x-forwarded-for": "é, 198.51.100.7" };
    expect(await stall(edge, { ...forwarded, authorization: "Bearer token-ada" }).code).toBe(
      status.PERMISSION_DENIED,
    );
    expect(printed).not.toHaveBeenCalled();
  });

  it("finishes a call in flight when the peer stops", async () => {
    const [started, done] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const edge = await startThings(() => (started.resolve(), done.promise));
    const answer = edge.connect("ada").call(call, request);
    await started.promise;
    const stopped = edge.api.stop();
    done.resolve();
    await Promise.all([answer, stopped]);
  });

  it("does not wait forever for a stalled call when the peer stops", async () => {
    const edge = await startEdge([], { limits: { stopTimeoutMs: 1 } });
    const { code, session, stream } = stall(edge, { authorization: "Bearer token-ada" });
    code.catch(() => {});
    for (const emitter of [session, stream]) emitter.on("error", () => {});
    await vi.waitFor(() => expect(edge.security.presented).toHaveLength(1), PATIENT);
    await edge.api.stop();
    await vi.waitFor(() => expect(session.destroyed).toBe(true), PATIENT);
  });
});

describe("admission", () => {
  it("rejects an unauthenticated call without waiting for its message", async () => {
    const { code, session, stream } = stall(await startEdge(), {});
    expect(await code).toBe(status.UNAUTHENTICATED);
    await vi.waitFor(() => expect(stream.closed).toBe(true), PATIENT);
    expect([stream.rstCode, session.destroyed]).toEqual([0, false]);
  });

  it("answers a health check without a login", async () => {
    const edge = await startEdge();
    expect(await edge.connect().call(check, {})).toMatchObject({ status: Serving.SERVING });
    edge.state.ready = false;
    expect(await edge.connect().call(check, {})).toMatchObject({ status: Serving.NOT_SERVING });
  });

  it("gives no request slot to a stranger's stalled health check", async () => {
    const edge = await startEdge([], { limits: { maxRequestsInFlight: 1 } });
    const stalled = stall(edge, {}, "Check");
    await vi.waitFor(() => expect(edge.security.presented).toHaveLength(1), PATIENT);
    await edge.connect("ada").call(check, {});
    stalled.finish();
    await stalled.code;
  });

  it("uses a client certificate only for its own connection, and prefers a token", async () => {
    const edge = await startThings((_input, { requester }) => requester.userName);
    const certificate = await selfSigned();
    await edge.connect(undefined, { certificate }).call(call, request);
    const fingerprint = new X509Certificate(certificate.cert).fingerprint256
      .replaceAll(":", "")
      .toLowerCase();
    expect(edge.security.presented.at(-1)).toMatchObject({ clientCertificate: fingerprint });
    await expect(edge.connect().call(call, request)).rejects.toMatchObject({ code: status.UNAUTHENTICATED });
    const refused = edge.connect("nemo", { certificate }).call(call, request);
    await expect(refused).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
  });

  it("counts each call once against the rate limit, except emergency stops", async () => {
    const client = (await startThings(undefined, { limits: { requestBurstOfUser: 2 } })).connect("ada");
    await client.call(check, {});
    await client.call(call, request);
    const { error, details } = await failureOf(client.call(call, request));
    expect(error.code).toBe(status.RESOURCE_EXHAUSTED);
    expect(details.flatMap((any) => anyUnpack(any, RetryInfoSchema) ?? [])).toHaveLength(1);
    await client.call(call, { procedure: halt.name });
  });

  it("frees the slot of a request whose message never arrives", async () => {
    const edge = await startEdge([], { limits: { maxRequestsInFlight: 1 } });
    const stalled = stall(edge, { authorization: "Bearer token-ada" });
    await vi.waitFor(() => expect(edge.security.presented).toHaveLength(1), PATIENT);
    const client = edge.connect("ada");
    await expect(client.call(check, {})).rejects.toMatchObject({ code: status.RESOURCE_EXHAUSTED });
    await edge.clock.advance(30_000);
    expect(await stalled.code).toBe(status.DEADLINE_EXCEEDED);
    await client.call(check, {});
  });

  it("checks the login again when the message has arrived", async () => {
    const edge = await startEdge();
    const stalled = stall(edge, { authorization: "Bearer token-ada" });
    await vi.waitFor(() => expect(edge.security.presented).toHaveLength(1), PATIENT);
    edge.security.shutOut.add("ada");
    stalled.finish();
    expect(await stalled.code).toBe(status.UNAUTHENTICATED);
  });

  it("does not decompress a burst of messages", async () => {
    const headers = { authorization: "Bearer token-ada", "grpc-encoding": "gzip" };
    const { code, stream } = stall(await startEdge(), headers);
    const empty = gzipSync("");
    const frame = Buffer.concat([Buffer.of(1, 0, 0, 0, empty.length), empty]);
    stream.end(Buffer.concat(Array.from({ length: 100 }, () => frame)));
    expect(await code).toBe(status.RESOURCE_EXHAUSTED);
  });

  it("accepts gzip, and limits a message by its uncompressed size", async () => {
    const channel = { "grpc.default_compression_algorithm": compressionAlgorithms.gzip };
    const client = (await startThings()).connect("ada", { channel });
    const send = (length: number) => client.call(call, { ...request, input: { text: "x".repeat(length) } });
    await send(520_000);
    await expect(send(530_000)).rejects.toMatchObject({ code: status.RESOURCE_EXHAUSTED });
  });

  it("takes a procedure's largest body only from a user with its right", async () => {
    const http = { method: "POST", path: "/api/v2/things", maxBodyBytes: 8 * 1024 ** 2 } as const;
    const edge = await startEdge([implement(procedure({ ...make, http }), () => null)]);
    const large = { ...request, input: { text: "x".repeat(8_000_000) } };
    await edge.connect("ada").call(call, large);
    await expect(edge.connect("mona").call(call, large)).rejects.toThrow("524288");
  });
});

describe("a call", () => {
  it("passes JSON both ways", async () => {
    const client = (await startThings()).connect("ada");
    const { output } = await client.call(call, { ...request, input: { text: "Küche" } });
    expect(output && toJson(ValueSchema, output)).toEqual({ size: 1, text: "Küche" });
  });

  it("passes its deadline and correlation id to the procedure", async () => {
    const contexts: CallContext[] = [];
    const client = (await startThings((_input, context) => void contexts.push(context))).connect("ada");
    await client.call(check, {});
    await client.call(call, request, {
      deadline: Date.now() + 7_000,
      metadata: { "x-correlation-id": "trace-0001" },
    });
    expect(contexts[0]?.timeoutMs).toBeLessThan(7_500);
    expect(contexts[0]?.correlationId).toBe("trace-0001");
  });

  it("runs once for an idempotency key", async () => {
    const run = vi.fn(() => null);
    const client = (await startThings(run)).connect("ada");
    const send = (key: string) => client.call(call, request, { metadata: { "idempotency-key": key } });
    await send("order-0123456789");
    await send("order-0123456789");
    await expect(send("a b".repeat(200))).rejects.toThrow(/INVALID_ARGUMENT.*idempotency-key/);
    expect(run).toHaveBeenCalledOnce();
  });

  it("names invalid fields in the status details", async () => {
    const client = (await startThings()).connect("ada");
    const { error, details } = await failureOf(client.call(call, { ...request, input: { size: 0 } }));
    expect(error.code).toBe(status.INVALID_ARGUMENT);
    expect(error.metadata.get("x-correlation-id")).toHaveLength(1);
    const violations = details.flatMap((any) => anyUnpack(any, BadRequestSchema)?.fieldViolations ?? []);
    expect(violations).toMatchObject([{ field: "size" }]);
  });

  it("shortens a long message, even within a character", async () => {
    const edge = await startThings(() => Promise.reject(new MeshError("ABORTED", `x${"😀".repeat(9_000)}`)));
    const { error } = await failureOf(edge.connect("ada").call(call, request));
    expect(error.code).toBe(status.ABORTED);
    expect(error.details.length).toBeLessThan(500);
  });

  it("hides an unexpected error", async () => {
    const edge = await startThings(() => Promise.reject(new Error("a secret")));
    const { error } = await failureOf(edge.connect("ada").call(call, request));
    expect(error.code).toBe(status.INTERNAL);
    expect(error.details).not.toContain("secret");
  });

  it("describes and runs only the procedures that have a route", async () => {
    const client = (await startThings()).connect("ada");
    const { procedures } = await client.call(listProcedures, {});
    expect(procedures).toMatchObject([{ name: halt.name }, { name: make.name, right: "create jobs" }]);
    expect((await client.call(describeProcedure, request)).inputSchema).toHaveProperty("properties.size");
    await expect(client.call(call, { procedure: internal.name })).rejects.toMatchObject({
      code: status.NOT_FOUND,
    });
  });
});
