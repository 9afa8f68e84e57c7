// Forwarding from a node that is in no cluster. The receiving nodes run the real `MeshCalls`, and each test stubs their
// delivery.

import { type IncomingRequest, NotConnectedError } from "@pi-controller/mesh";
import type { Requester } from "@pi-controller/procedures";
import { MAX_RELAYED_BYTES, type RelayResponse } from "@pi-controller/procedures/relay";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import { type Call, NotDelivered, PodRequester } from "./call.ts";
import { CallGateway, type CallGatewayComponents } from "./call-gateway.ts";
import { type CallHead, encodeMessage } from "./call-message.ts";
import { ada, invokeWeb, sampleCall, sampleRelayRequest, sampleSite } from "./gateway.fixture.ts";
import { MeshCalls, type MeshCallsComponents } from "./mesh-calls.ts";

const OK: RelayResponse = { status: 200, headers: {}, body: new Uint8Array() };
const mona: Requester = { userName: "mona", userId: "2", refusal: () => "mona may not" };
const { signal } = new AbortController();

async function startGateway(deliver: (call: Call, node: string) => Promise<RelayResponse> = async () => OK) {
  const { cluster, request, unit } = sampleSite("home");
  const stored = { name: "hello", revisions: [{ number: 1, id: "a", request, plan: { units: [unit] } }] };
  const ignore = () => () => undefined;
  const failures = new Map<string, MeshError>();
  const asked: string[] = [];
  const components = {
    clock: new VirtualClock(),
    membership: {
      all: () => [],
      stateOf: () => "alive",
      nameOf: String,
      observe: ignore,
    },
    nodes: { self: "laptop", nameOf: String },
    ownNode: { get: () => undefined },
    deployments: { all: () => [stored], get: () => stored, observe: ignore },
    findCluster: () => cluster,
    documents: { node: () => ({ collection: () => new Map() }) },
    evidence: { verify: async (name: string) => (name === "ada" ? ada : mona) },
    network: {
      async request(node: string, _method: string, payload: Uint8Array) {
        asked.push(node);
        const failure = failures.get(node);
        if (failure !== undefined) throw failure;
        return receive({ from: "laptop", payload, signal }, node);
      },
    },
  };
  const remote = new MeshCalls(components as unknown as MeshCallsComponents);
  const receive = (incoming: IncomingRequest, node = "home-1") =>
    remote.receive(incoming, (call) => deliver(call, node));
  const gateway = new CallGateway(components as unknown as CallGatewayComponents);
  await gateway.start(signal);
  onTestFinished(() => gateway.stop());
  const call = (relayed = sampleRelayRequest(), requester = ada) =>
    gateway.call(invokeWeb, relayed, {
      ...sampleCall(),
      requester,
      evidence: async () => requester.userName,
    });
  return { asked, call, failures, gateway, receive };
}

describe("a forwarded call", () => {
  it("carries the request, the caller and the response unchanged", async () => {
    const body = Buffer.from([0, 255, 10]);
    const request = { method: "PUT", subPath: "/a%20b", query: "x=1", headers: { accept: "é" }, body };
    const { call } = await startGateway(async (received) => {
      expect(received).toMatchObject({ request, requester: ada, target: invokeWeb, deadlineMs: 30_000 });
      return { status: 503, headers: { etag: "7" }, body };
    });
    expect(await call(request)).toEqual({ status: 503, headers: { etag: "7" }, body });
  });

  it("is checked again by the node that delivers it", async () => {
    const { call } = await startGateway();
    await expect(call(undefined, mona)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it("moves on to the next node if one is down or restarting", async () => {
    const { asked, call, failures } = await startGateway();
    failures.set("home-1", new NotConnectedError("home-1", "refused"));
    failures.set("home-2", new MeshError("UNIMPLEMENTED", "No such method"));
    expect((await call()).status).toBe(200);
    expect(asked).toEqual(["home-1", "home-2", "home-3"]);
  });

  it("fails with the first error if no node can deliver it", async () => {
    const { asked, call } = await startGateway((_call, node) =>
      Promise.reject(new NotDelivered(`Not ${node}`)),
    );
    await expect(call()).rejects.toMatchObject({ code: "UNAVAILABLE", message: "Not home-1" });
    expect(asked).toHaveLength(3);
  });

  it("is never retried if it may have run", async () => {
    const { asked, call } = await startGateway(() => Promise.reject(new MeshError("UNAVAILABLE", "Lost")));
    await expect(call()).rejects.toThrow("Lost");
    expect(asked).toHaveLength(1);
  });

  it("fails if the other node's response is invalid", async () => {
    const { call } = await startGateway(async () => ({ ...OK, status: 101 }));
    await expect(call()).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });
});

describe("a call from another node", () => {
  const { body: _body, ...request } = sampleRelayRequest();
  const head: CallHead = {
    ...request,
    target: invokeWeb,
    caller: { evidence: "ada" },
    correlationId: sampleCall().correlationId,
    timeoutMs: 1_000,
  };
  const incoming = (payload: Uint8Array): IncomingRequest => ({ from: "edge-1", payload, signal });

  it("is not forwarded again", async () => {
    const { asked, gateway } = await startGateway();
    const answer = await gateway.receive(incoming(encodeMessage(head)));
    expect(answer).toEqual(encodeMessage({ notDelivered: "laptop does not serve hello" }));
    expect(asked).toEqual([]);
  });

  it("records the sending node as the verifier of a pod's token", async () => {
    const pod = { deployment: "cart", functionKey: "web" };
    const requesters: Requester[] = [];
    const { receive } = await startGateway(async ({ requester }) => {
      requesters.push(requester);
      return OK;
    });
    await receive(incoming(encodeMessage({ ...head, caller: { pod } })));
    expect(requesters).toStrictEqual([new PodRequester(pod, "edge-1")]);
  });

  it("is rejected while large calls from other nodes fill the memory limit", async () => {
    const slow = Promise.withResolvers<RelayResponse>();
    const { receive } = await startGateway(() => slow.promise);
    const large = incoming(encodeMessage(head, new Uint8Array(MAX_RELAYED_BYTES)));
    const answers = Array.from({ length: 16 }, () => receive(large));
    slow.resolve(OK);
    const wasRefused = (answer: Uint8Array) => Buffer.from(answer).includes("notDelivered");
    expect((await Promise.all(answers)).filter(wasRefused)).toHaveLength(1);
    expect(wasRefused(await receive(large))).toBe(false);
  });

  it.each<[string, () => Uint8Array]>([
    ["nothing", () => new Uint8Array()],
    ["a truncated head", () => encodeMessage(head).subarray(0, 20)],
    ["an oversized body", () => encodeMessage(head, new Uint8Array(MAX_RELAYED_BYTES + 1))],
    ["a framing header", () => encodeMessage({ ...head, headers: { "transfer-encoding": "chunked" } })],
    ["a line break in a header", () => encodeMessage({ ...head, headers: { accept: "a\r\nb: c" } })],
    ["a space in the path", () => encodeMessage({ ...head, subPath: "/a b" })],
    ["the method CONNECT", () => encodeMessage({ ...head, method: "CONNECT" })],
    ["an excessive timeout", () => encodeMessage({ ...head, timeoutMs: 60_000 })],
  ])("is refused if it has %s", async (_name, payload) => {
    const { receive } = await startGateway();
    await expect(receive(incoming(payload()))).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  });
});
