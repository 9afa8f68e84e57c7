// grpcurl and a generated Python client call every gRPC method of one peer, mostly about another one.
// Features: grpc, flags, jobs, locks, logs, nodes, pins, provisioning, topology

import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import type { NewClientCertificate } from "@pi-controller/schema";
import { buildRequest } from "@pi-controller/trust/x509";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import {
  type GrpcClient,
  generatePython,
  grpcurlClient,
  listMethods,
  type Message,
  pythonClient,
  type Target,
} from "../support/grpc/clients.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { PATIENCE_MS } from "../support/wait.ts";

const PATIENT = { timeout: PATIENCE_MS, interval: 250 };
const [NOT_FOUND, ABORTED, UNAVAILABLE] = [5, 10, 14];

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let peer: PeerProcess;
let other: PeerProcess;
let otherId: string;
let directory: string;
/** A port that hangs up on everybody, and what they have sent. It stands for a machine without a peer. */
const machine = { port: 0, received: "" };

const target = (login: Target["login"]): Target => ({ peer, directory, login });

async function issueCertificate(): Promise<void> {
  const keys = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const { body, status } = await peer.send("POST", "/api/v2/client-certificates", {
    userId: (await peer.session()).principal?.userId,
    name: "grpc",
    request: await buildRequest("grpc", keys),
    expiresInDays: 1,
    password: peer.access.password,
  });
  expect(status, JSON.stringify(body)).toBe(201);
  writeFileSync(join(directory, "client.pem"), (body as NewClientCertificate).certificate);
  writeFileSync(join(directory, "client.key"), keys.privateKey.export({ type: "pkcs8", format: "pem" }));
}

async function startMachine(): Promise<void> {
  const server = createServer((socket) => {
    socket.on("error", () => {});
    socket.once("data", (data) => {
      machine.received += data.toString("latin1");
      socket.destroy();
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  cleanup.add(() => server.close());
  machine.port = (server.address() as AddressInfo).port;
}

/** Starts a TCP relay to the peer, which counts the bytes that the peer sends. */
async function startRelay() {
  const relay = { address: "", bytes: 0 };
  const server = createServer((client) => {
    const upstream = connect(Number(new URL(peer.url).port), "127.0.0.1");
    upstream.on("data", (data) => {
      relay.bytes += data.length;
    });
    pipeline(client, upstream, client, () => {});
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  cleanup.add(() => void server.close());
  relay.address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return relay;
}

/** Calls the methods of one service. `one` is for a unary method. */
function methodsOf(client: GrpcClient, service: string) {
  const all: GrpcClient = (method, ...rest) => client(`${service}/${method}`, ...rest);
  return { all, one: async (method: string, request: Message = {}) => (await all(method, request))[0] ?? {} };
}

async function useNodeAgent(client: GrpcClient): Promise<void> {
  const { all, one } = methodsOf(client, "pi_controller.v1.NodeAgent");
  const node = other.name;
  const metrics = await vi.waitFor(() => one("GetSystemMetrics", { node }), PATIENT);
  expect(metrics).toMatchObject({ node: otherId, memoryUsage: expect.any(Number) });
  expect(await one("HealthCheck")).toMatchObject({ name: peer.name, state: "NODE_STATE_ALIVE" });
  expect(
    await one("ExecuteCommand", { node, script: "echo $A; echo err >&2; exit 3", env: { A: "out" } }),
  ).toMatchObject({
    state: "COMMAND_STATE_FAILED",
    exitCode: 3,
    stdout: btoa("out\n"),
    stderr: btoa("err\n"),
  });
  expect(await all("StreamLogs", { node, search: "Serving http", tail: 1 })).toMatchObject([
    { severity: "SEVERITY_INFO", message: `Serving ${other.url}` },
  ]);
}

async function usePins(client: GrpcClient): Promise<void> {
  const gpio = (request: Message) =>
    methodsOf(client, "pi_controller.v1.NodeAgent").one("ControlGPIO", request);
  const pin = { node: other.name, pin: "GPIO17" };
  const { reservation, token } = await gpio({ ...pin, reserve: { output: {}, ttlMs: 600_000 } });
  const onFirst = () =>
    peer.send("PUT", `/api/v2/pins/${String(reservation)}`, { token, value: { level: "high" } });
  const watched = { node: otherId, reservations: [reservation] };
  expect(
    await client("pi_controller.v1.WatchService/WatchPins", watched, { count: 2, onFirst }),
  ).toMatchObject([
    { started: { node: otherId } },
    { changes: { items: [{ pin: "GPIO17", level: "LEVEL_HIGH", cause: "PIN_CHANGE_CAUSE_WRITE" }] } },
  ]);
  expect(await gpio({ ...pin, read: {} })).toMatchObject({ reservation, level: "LEVEL_HIGH" });
  expect(await gpio({ ...pin, token, write: { level: "LEVEL_LOW" } })).toMatchObject({ level: "LEVEL_LOW" });
  const types = ["gpio.state.changed"];
  expect(
    await client("pi_controller.v1.WatchService/WatchEvents", { types }, { count: 2, onFirst }),
  ).toMatchObject([
    { started: {} },
    {
      event: { node: otherId, transient: true, data: { resource: "GPIO17", level: "high", cause: "write" } },
    },
  ]);
  expect(await gpio({ reservation, token, renew: {} })).toHaveProperty("remainingMs");
  await gpio({ reservation, token, release: {} });
}

async function useNodeList(client: GrpcClient): Promise<void> {
  const { one } = methodsOf(client, "pi_controller.v1.ControlPlane");
  const registration = { address: `127.0.0.1:${machine.port}`, name: "shed", labels: { room: "garden" } };
  const added = await one("RegisterNode", registration);
  expect(added).toMatchObject({ created: true, node: { name: "shed", state: "NODE_STATE_UNKNOWN" } });
  expect(await one("AddNode", { address: other.meshAddress })).toEqual({
    node: expect.objectContaining({ id: otherId }),
  });
  await one("ReportHealth", { node: "shed", health: "REPORTED_HEALTH_DEGRADED" });
  expect((await peer.nodes()).find(({ name }) => name === "shed")?.labels).toEqual({
    room: "garden",
    health: "degraded",
  });
  machine.received = "";
  await expect(one("RequestProvisioning", { node: "shed", port: machine.port })).rejects.toMatchObject({
    code: UNAVAILABLE,
  });
  expect(machine.received).toContain("SSH-2.0");
  await one("RemoveNode", { node: "shed" });
  await expect(one("RemoveNode", { node: "shed" })).rejects.toMatchObject({ code: NOT_FOUND });
}

async function useSharedState(client: GrpcClient, lock: string): Promise<void> {
  const { all, one } = methodsOf(client, "pi_controller.v1.ControlPlane");
  const { lease, token } = await vi.waitFor(
    () => one("AcquireLock", { name: lock, ttlMs: 300_000 }),
    PATIENT,
  );
  await expect(one("AcquireLock", { name: lock })).rejects.toMatchObject({ code: ABORTED });
  expect(await one("RenewLock", { name: lock, lease })).toMatchObject({ token });
  await vi.waitFor(async () => {
    const state = await one("GetClusterState");
    expect(state).toMatchObject({
      locks: { items: expect.arrayContaining([expect.objectContaining({ name: lock, token })]) },
    });
    expect(await one("SyncClusterState", { knownVersion: state["version"] })).toEqual({
      version: state["version"],
    });
  }, PATIENT);
  await one("ReleaseLock", { name: lock, lease });
  expect(await all("WatchTopology", {}, { count: 1 })).toMatchObject([{ nodes: { items: [{}, {}] } }]);
  expect(await one("GetHashRing", { replicas: 1 })).toMatchObject({ replicas: 1, members: [{}, {}] });
  const events = { types: ["cluster.node.*"], after: 0 };
  expect(await client("pi_controller.v1.WatchService/WatchEvents", events, { count: 2 })).toMatchObject([
    { started: {} },
    { event: { type: expect.stringMatching(/^cluster\.node\./) } },
  ]);
}

async function useProcedures(client: GrpcClient): Promise<void> {
  const { all, one } = methodsOf(client, "pi_controller.v1.ProcedureService");
  expect(await one("Call", { procedure: "nodes.time", input: { id: otherId } })).toMatchObject({
    output: { node: otherId },
  });
  expect(await all("Watch", { procedure: "flags.watch" }, { count: 1 })).toMatchObject([{ started: {} }]);
  expect(await one("ListProcedures", { prefix: "nodes.time" })).toMatchObject({
    procedures: [{ right: "get nodes" }],
  });
  expect(await one("DescribeProcedure", { procedure: "nodes.time" })).toHaveProperty("inputSchema.required", [
    "id",
  ]);
}

async function useStandardServices(client: GrpcClient): Promise<void> {
  const { all, one } = methodsOf(client, "grpc.health.v1.Health");
  const serving = { status: "SERVING" };
  expect(await one("Check")).toEqual(serving);
  expect(await all("Watch", {}, { count: 1 })).toEqual([serving]);
  expect(await one("List")).toMatchObject({ statuses: { "pi_controller.v1.NodeAgent": serving } });
  for (const version of ["v1", "v1alpha"]) {
    const reflection = methodsOf(client, `grpc.reflection.${version}.ServerReflection`);
    const question = { fileContainingSymbol: "pi_controller.v1.NodeAgent.HealthCheck" };
    expect(await reflection.one("ServerReflectionInfo", question)).toHaveProperty("fileDescriptorResponse");
  }
}

describe.skipIf(skipWithout(capabilities.grpcClients))("gRPC", () => {
  beforeAll(async () => {
    const [first, second] = await startMesh(cleanup, 2);
    [peer, other, otherId, directory] = [first, second, await nodeOf(second), cleanup.temporaryDirectory()];
    writeFileSync(join(directory, "root.pem"), await (await fetch(`${peer.url}/root.pem`)).text());
    await Promise.all([issueCertificate(), startMachine(), generatePython({ directory, peer })]);
  });

  it.each([
    { name: "grpcurl", login: "a token", connect: () => grpcurlClient(target("token")) },
    { name: "Python", login: "a certificate", connect: () => pythonClient(cleanup, target("certificate")) },
  ])("$name calls every method with $login", async ({ connect, name }) => {
    const client = vi.fn(connect());
    // The other node has to learn of the certificate first.
    await vi.waitFor(() => useProcedures(client), PATIENT);
    await useNodeAgent(client);
    await usePins(client);
    await useNodeList(client);
    await useSharedState(client, name);
    await useStandardServices(client);
    const called = new Set(client.mock.calls.map(([method]) => method));
    expect([...called].sort()).toEqual((await listMethods(target("token"))).toSorted());
  });

  it.each([
    { name: "grpcurl", open: grpcurlClient },
    { name: "Python", open: (through: Target) => pythonClient(cleanup, through) },
  ])("$name receives a large response in a fraction of its size", async ({ open }) => {
    const relay = await startRelay();
    const { one } = methodsOf(
      open({ ...target("token"), address: relay.address }),
      "pi_controller.v1.NodeAgent",
    );
    const { stdout } = await one("ExecuteCommand", { script: "seq -f 'line %g of a long log' 20000" });
    const { length } = atob(String(stdout));
    expect(length).toBeGreaterThan(400_000);
    expect(relay.bytes).toBeLessThan(length / 4);
  });

  it("accepts both logins from both clients, and shows unauthenticated callers nothing", async () => {
    for (const client of [grpcurlClient(target("certificate")), pythonClient(cleanup, target("token"))]) {
      const answers = await client("pi_controller.v1.NodeAgent/HealthCheck", { node: other.name });
      expect(answers).toMatchObject([{ node: otherId, checks: expect.any(Array) }]);
    }
    await expect(listMethods(target("none"))).rejects.toThrow("Unauthenticated");
  });

  it("ends a stream and exits cleanly when the peer stops", async () => {
    const onFirst = async () => expect(await peer.kill("SIGTERM")).toBe(0);
    const watching = grpcurlClient(target("token"))("grpc.health.v1.Health/Watch", {}, { onFirst });
    await expect(watching).rejects.toThrow("The node is shutting down");
  });
});
