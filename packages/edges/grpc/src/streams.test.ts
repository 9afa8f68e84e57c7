import { randomBytes } from "node:crypto";
import { status } from "@grpc/grpc-js";
import { nodeId } from "@pi-controller/http/testing";
import { batchSchema, implement, pollSchema, procedure } from "@pi-controller/procedures";
import type { MeshEvent } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import * as z from "zod";
import {
  Health,
  HealthCheckResponse_ServingStatus as Serving,
} from "./generated/grpc/health/v1/health_pb.ts";
import { ProcedureService } from "./generated/pi_controller/v1/procedures_pb.ts";
import { WatchService } from "./generated/pi_controller/v1/watch_pb.ts";
import { Mailbox } from "./mailbox.ts";
import { startEdge, type TestEdge } from "./testing/start-edge.ts";

const { watchEvents } = WatchService.method;
const PATIENT = { timeout: 20_000 };

function event(type: string, data: MeshEvent["data"] = {}): MeshEvent {
  const ids = {
    id: "01JD0000000000000000000000",
    source: nodeId(0),
    node: nodeId(0),
    correlationId: "trace-0001",
  };
  return { ...ids, type, timestamp: new Date().toISOString(), data };
}

async function openStream(edge: TestEdge) {
  const stream = edge.connect("mona").stream(watchEvents, {});
  expect((await stream.next())?.kind.case).toBe("started");
  return stream;
}

it("filters events, and resumes after a sequence number", async () => {
  const edge = await startEdge();
  for (const type of ["pump.started", "pump.stopped", "fan.started"]) edge.events.append(event(type));
  const stream = edge.connect("mona").stream(watchEvents, { types: ["pump.*"], after: 1n });
  expect((await stream.next())?.kind).toMatchObject({ case: "started", value: { sequence: 3n, gap: false } });
  expect((await stream.next())?.kind.value).toMatchObject({ sequence: 2n, type: "pump.stopped" });
  edge.events.append(event("pump.failed", { attempt: 2 }));
  expect((await stream.next())?.kind.value).toMatchObject({ sequence: 4n, data: { attempt: 2 } });
});

it("filters events by cluster", async () => {
  const edge = await startEdge();
  for (const cluster of ["lab", "home"]) edge.events.append(event("pump.started", { cluster }));
  const stream = edge.connect("mona").stream(watchEvents, { cluster: "home", after: 0n });
  await stream.next();
  expect((await stream.next())?.kind.value).toMatchObject({ sequence: 2n, data: { cluster: "home" } });
});

it("sends the changes of pins to a client that asks for them, until it cancels", async () => {
  const edge = await startEdge();
  const stream = edge.connect("mona").stream(watchEvents, { types: ["gpio.state.changed"] });
  await stream.next();
  const node = nodeId(1);
  edge.pinEvents.send(
    { kind: "dropped", node, count: 7 },
    { kind: "event", event: event("gpio.state.changed", { level: "high" }) },
    { kind: "interrupted", node, interrupted: true, reason: "It is down" },
  );
  expect([await stream.next(), await stream.next(), await stream.next()]).toMatchObject([
    { kind: { case: "lostPinChanges", value: { node, count: 7n } } },
    { kind: { case: "event", value: { transient: true, data: { level: "high" } } } },
    { kind: { case: "pinsInterruption", value: { node, interrupted: true } } },
  ]);
  stream.cancel();
  await vi.waitFor(() => expect(edge.pinEvents.subscriptions).toMatchObject([{ isClosed: true }]), PATIENT);
});

it("denies events to a user without the right, and audits it", async () => {
  const edge = await startEdge();
  const refused = edge.connect("nemo").stream(watchEvents, {}).next();
  await expect(refused).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
  expect(edge.security.records).toMatchObject([{ actor: "nemo", action: "watch events", outcome: "denied" }]);
});

it("ends a stream as soon as the user loses the right", async () => {
  const edge = await startEdge();
  const stream = await openStream(edge);
  vi.spyOn(edge.security, "authorize").mockReturnValue("mona may not watch events");
  edge.changeTrust();
  await expect(stream.next()).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
});

it("ends a stream whose login has expired", async () => {
  const edge = await startEdge();
  const stream = await openStream(edge);
  await edge.clock.advance(15_000);
  edge.security.shutOut.add("mona");
  await edge.clock.advance(15_000);
  await expect(stream.next()).rejects.toMatchObject({ code: status.UNAUTHENTICATED });
});

it("ends streams when the peer stops", async () => {
  const edge = await startEdge([], { limits: { stopTimeoutMs: 600_000 } });
  const ended = expect((await openStream(edge)).next()).rejects.toThrow("The node is shutting down");
  await Promise.all([ended, edge.api.stop()]);
});

it("limits streams separately from requests, and frees the slot of a cancelled stream", async () => {
  const edge = await startEdge([], { limits: { maxStreamsPerAddress: 2, maxRequestsInFlight: 1 } });
  const first = await openStream(edge);
  await openStream(edge);
  await expect(openStream(edge)).rejects.toThrow("at most 2 streams from 127.0.0.1");
  first.cancel();
  await vi.waitFor(() => openStream(edge), PATIENT);
});

it("polls a procedure only as fast as the client reads, and stops when it cancels", async () => {
  const flood = procedure({
    name: "things.watch",
    summary: "Watch things",
    input: pollSchema,
    output: batchSchema(z.string()),
    right: { verb: "watch", resource: "jobs" },
    yields: true,
    http: { method: "GET", path: "/api/v2/things" },
  });
  // Flow control counts the bytes that are sent, so the text must stay large when it is compressed.
  const text = randomBytes(100_000).toString("base64");
  const signals: (AbortSignal | undefined)[] = [];
  const edge = await startEdge([
    implement(flood, (_input, { signal }) => {
      signals.push(signal);
      return { cursor: "0", changes: [text], coalesced: 3 };
    }),
  ]);
  const client = edge.connect("ada");
  const stream = client.stream(ProcedureService.method.watch, { procedure: flood.name });
  await stream.next();
  expect((await stream.next())?.kind.value).toMatchObject({ lost: 3 });
  // A second reader shows that there was time for many more polls.
  const eager = edge.connect("ada").stream(ProcedureService.method.watch, { procedure: flood.name });
  for (let count = 0; count < 80; count++) await eager.next();
  expect(signals.filter((signal) => signal === signals[0]).length).toBeLessThan(40);
  stream.cancel();
  await vi.waitFor(() => expect(signals[0]?.aborted).toBe(true), PATIENT);
});

it("reports changes of health", async () => {
  const edge = await startEdge();
  const client = edge.connect("nemo");
  const stream = client.stream(Health.method.watch, { service: "pi_controller.v1.NodeAgent" });
  expect((await stream.next())?.status).toBe(Serving.SERVING);
  edge.state.ready = false;
  expect((await client.call(Health.method.check, {})).status).toBe(Serving.NOT_SERVING);
  await edge.clock.advance(1_000);
  expect((await stream.next())?.status).toBe(Serving.NOT_SERVING);
  await expect(client.call(Health.method.check, { service: "x" })).rejects.toMatchObject({
    code: status.NOT_FOUND,
  });
});

it("asks a mailbox's producer for more only when it is empty", async () => {
  const mailbox = new Mailbox<string>();
  const refill = vi.fn(() => ["a", "b"].forEach((message) => mailbox.put(message)));
  const messages = mailbox.read(new AbortController().signal, refill);
  await messages.next();
  await messages.next();
  expect(refill).toHaveBeenCalledOnce();
});
