// Tests how the methods translate their procedures' results in cases that a real mesh cannot produce on demand.
// test/integration/grpc.test.ts covers the ordinary ones.
import { status } from "@grpc/grpc-js";
import { nodeId } from "@pi-controller/http/testing";
import { cancelJob, followJob, submitJob } from "@pi-controller/jobs/contract";
import { acquireLock, releaseLock } from "@pi-controller/locks/contract";
import { followJournal, readJournal, showLog } from "@pi-controller/logs/contract";
import { diagnoseNode } from "@pi-controller/machine/contract";
import { getNode, getNodeMetrics, listNodes, updateNode } from "@pi-controller/nodes/contract";
import { listReservations, reservePin } from "@pi-controller/pins/contract";
import type { CallContext, Implementation, ProcedureDefinition } from "@pi-controller/procedures";
import { provisionNode } from "@pi-controller/provisioning/contract";
import { MeshError } from "@pi-controller/schema";
import { watchTopology } from "@pi-controller/topology/contract";
import { describe, expect, it, vi } from "vitest";
import * as z from "zod";
import { NodeState } from "../generated/pi_controller/v1/common_pb.ts";
import { ControlPlane, ReportedHealth } from "../generated/pi_controller/v1/control_plane_pb.ts";
import { CommandState, NodeAgent, Severity } from "../generated/pi_controller/v1/node_agent_pb.ts";
import { startEdge } from "../testing/start-edge.ts";
import { MAX_OUTPUT_BYTES } from "./commands.ts";

const agent = NodeAgent.method;
const plane = ControlPlane.method;
const PATIENT = { timeout: 20_000 };
const time = new Date(0).toISOString();

/** Implements a procedure with answers that have only the fields that matter. Its input is checked as usual. */
function stub(definition: ProcedureDefinition, answer: (input: unknown, context: CallContext) => unknown) {
  const run = vi.fn(async (input: unknown, context: CallContext) => answer(input, context));
  return { definition: { ...definition, output: z.unknown() }, run } satisfies Implementation;
}

/** Returns these responses in order, and then no more. */
function inTurn(...answers: unknown[]): () => unknown {
  return () => answers.shift() ?? new Promise(() => {});
}

const inputsOf = ({ run }: ReturnType<typeof stub>) => run.mock.calls.map(([input]) => input);
const connect = async (...stubs: Implementation[]) => (await startEdge(stubs)).connect("ada");

describe("ExecuteCommand", () => {
  const request = { command: ["true"] };
  const jobs = (...pages: unknown[]) => ({
    submit: stub(submitJob, () => ({ id: "job-1" })),
    follow: stub(followJob, inTurn(...pages)),
    cancel: stub(cancelJob, () => ({})),
  });

  it("truncates long output, and reports the truncation", async () => {
    const chunks = [{ stream: "stdout", base64: Buffer.alloc(MAX_OUTPUT_BYTES * 0.75).toString("base64") }];
    const job = { state: "succeeded", latestRuns: [{ exitCode: 0 }] };
    const pages = [false, true].map((isDone) => ({ chunks, cursor: "1", isDone, job, unreachable: [] }));
    const client = await connect(...Object.values(jobs(...pages)));
    const { stdout, ...response } = await client.call(agent.executeCommand, request);
    expect(stdout.length).toBe(MAX_OUTPUT_BYTES);
    expect(response).toMatchObject({ state: CommandState.SUCCEEDED, exitCode: 0, truncated: true });
  });

  it("cancels the job of a cancelled call, unless the call has an idempotency key", async () => {
    const { cancel, follow, submit } = jobs();
    submit.run.mockResolvedValueOnce({ id: "kept" });
    const client = await connect(cancel, follow, submit);
    for (const [index, metadata] of [{ "idempotency-key": "order-0123456789" }, {}].entries()) {
      const answer = client.call(agent.executeCommand, request, { metadata });
      await vi.waitFor(() => expect(follow.run).toHaveBeenCalledTimes(index + 1), PATIENT);
      answer.cancel();
      await expect(answer).rejects.toMatchObject({ code: status.CANCELLED });
    }
    await vi.waitFor(() => expect(cancel.run).toHaveBeenCalled(), PATIENT);
    expect(inputsOf(cancel)).toEqual([{ id: "job-1" }]);
  });

  it("names the job that keeps running when the peer stops", async () => {
    const { cancel, follow, submit } = jobs();
    const edge = await startEdge([cancel, follow, submit]);
    const answer = edge.connect("ada").call(agent.executeCommand, request);
    await vi.waitFor(() => expect(follow.run).toHaveBeenCalled(), PATIENT);
    await Promise.all([expect(answer).rejects.toThrow("job job-1 was not cancelled"), edge.api.stop()]);
  });
});

describe("StreamLogs", () => {
  it("follows the journal from where its history ends, and counts lost entries", async () => {
    const entry = (message: string) => ({
      time,
      priority: "crit",
      unit: "ssh.service",
      pid: 7,
      identifier: null,
      message,
    });
    const follow = stub(followJournal, inTurn({ cursor: "2", changes: [entry("new")], coalesced: 5 }));
    const edge = await startEdge([stub(readJournal, () => ({ items: [entry("old")], cursor: "1" })), follow]);
    const filter = { unit: "ssh", severity: Severity.ERROR, follow: true };
    const stream = edge.connect("ada").stream(agent.streamLogs, filter);
    expect(await stream.next()).toMatchObject({
      message: "old",
      severity: Severity.ERROR,
      fields: { pid: 7 },
    });
    await vi.waitFor(async () => {
      await edge.clock.advance(1_000);
      expect(follow.run).toHaveBeenCalled();
    }, PATIENT);
    expect([await stream.next(), await stream.next()]).toMatchObject([{ lost: 5 }, { message: "new" }]);
    expect(inputsOf(follow)[0]).toMatchObject({ id: nodeId(0), cursor: "1", unit: "ssh", priority: "err" });
  });

  it("sends only new entries for a tail of 0", async () => {
    const page = (message: string) => ({
      items: [{ time, level: "warn", message, fields: {} }],
      cursor: message,
    });
    const show = stub(showLog, inTurn(page("old"), page("new")));
    const edge = await startEdge([show]);
    const stream = edge.connect("ada").stream(agent.streamLogs, { tail: 0, follow: true });
    await vi.waitFor(async () => {
      await edge.clock.advance(1_000);
      expect(inputsOf(show)[1]).toMatchObject({ after: "old" });
    }, PATIENT);
    expect(await stream.next()).toMatchObject({ message: "new", severity: Severity.WARNING });
  });
});

describe("ControlGPIO", () => {
  it("reports invalid fields by their names in the request", async () => {
    const client = await connect(stub(reservePin, () => ({})));
    const value = { mode: { case: "pwm", value: { frequencyHz: 50, dutyCycle: 2 } }, ttlMs: 1 } as const;
    const answer = client.call(agent.controlGPIO, { action: { case: "reserve", value } });
    for (const field of ["pin", "reserve.pwm.dutyCycle", "reserve.ttlMs"]) {
      await expect(answer).rejects.toThrow(` ${field}: `);
    }
  });
});

describe("a node that is down", () => {
  it("is unhealthy, even before its failure is detected", async () => {
    const node = { id: nodeId(0), name: "pi", lastSeen: null, membership: { state: "alive" } };
    const silent = stub(diagnoseNode, () => Promise.reject(new MeshError("UNAVAILABLE", "No answer")));
    const client = await connect(
      stub(getNode, () => node),
      silent,
    );
    expect(await client.call(agent.healthCheck, {})).toMatchObject({
      healthy: false,
      state: NodeState.ALIVE,
    });
  });

  it("returns no stale metrics or pin levels", async () => {
    const old = { value: null, lastValue: { level: "high" }, membership: "dead" };
    const client = await connect(
      stub(getNodeMetrics, () => ({ last: old })),
      stub(listReservations, () => ({ items: [{ observed: old }] })),
    );
    const unavailable = { code: status.UNAVAILABLE };
    await expect(client.call(agent.getSystemMetrics, {})).rejects.toMatchObject(unavailable);
    const read = client.call(agent.controlGPIO, { pin: "17", action: { case: "read", value: {} } });
    await expect(read).rejects.toMatchObject(unavailable);
  });
});

describe("ControlPlane", () => {
  it("matches node names exactly, and removes no node by default", async () => {
    const client = await connect(stub(listNodes, () => ({ items: [{ id: nodeId(1), name: "shed-2" }] })));
    await expect(client.call(plane.removeNode, { node: "shed" })).rejects.toThrow("Node shed not found");
    await expect(client.call(plane.removeNode, {})).rejects.toThrow(/INVALID_ARGUMENT.*node:/);
  });

  it("writes the reported health only when it changes, and preserves other labels", async () => {
    const get = stub(getNode, (_input, { tell }) => {
      tell?.({ revision: "r1" });
      return { labels: { room: "kuche", health: "healthy" }, labelTexts: { room: "Küche" } };
    });
    const update = stub(updateNode, () => ({}));
    const client = await connect(get, update);
    await client.call(plane.reportHealth, { health: ReportedHealth.HEALTHY });
    await client.call(plane.reportHealth, { health: ReportedHealth.DEGRADED });
    await expect(client.call(plane.reportHealth, { health: 9 as ReportedHealth })).rejects.toThrow(
      "health: must be",
    );
    expect(update.run.mock.calls).toMatchObject([
      [{ labels: { room: "Küche", health: "degraded" } }, { ifMatch: ["r1"] }],
    ]);
  });

  it("provisions in two steps", async () => {
    const hostKey = `SHA256:${"A".repeat(43)}`;
    const provision = stub(
      provisionNode,
      inTurn({ hostKey, operation: null }, { operation: { id: "op-1" } }),
    );
    const client = await connect(provision);
    const login = { hostKey, userName: "pi", sshPassword: "raspberry", password: "correct horse battery" };
    const first = await client.call(plane.requestProvisioning, { node: nodeId(1) });
    const second = await client.call(plane.requestProvisioning, { node: nodeId(1), ...login });
    expect([first.result, second.result]).toEqual([
      { case: "hostKey", value: hostKey },
      { case: "operation", value: "op-1" },
    ]);
    expect(inputsOf(provision)[1]).toEqual({ id: nodeId(1), port: 22, ...login });
  });

  it("releases a lock that is granted after its caller has given up", async () => {
    const granted = Promise.withResolvers<unknown>();
    const [acquire, release] = [stub(acquireLock, () => granted.promise), stub(releaseLock, () => null)];
    const client = await connect(acquire, release);
    const answer = client.call(plane.acquireLock, { name: "pump", waitMs: 30_000 });
    await vi.waitFor(() => expect(acquire.run).toHaveBeenCalled(), PATIENT);
    answer.cancel();
    await expect(answer).rejects.toThrow("CANCELLED");
    // These follow the cancellation on the same connection.
    for (let count = 0; count < 2; count++) await client.call(plane.removeNode, {}).catch(() => {});
    const lease = "l".repeat(16);
    granted.resolve({ name: "pump", lease, token: 1, ttlMs: 1_000, validForMs: 1_000 });
    await vi.waitFor(() => expect(inputsOf(release)).toEqual([{ name: "pump", lease }]), PATIENT);
  });

  it("distinguishes an unavailable section of the topology from an unchanged one", async () => {
    const changes = [
      { version: "1", nodes: [], locks: null },
      { version: "2", flags: [] },
      { version: "3", locks: [] },
    ];
    const client = await connect(stub(watchTopology, inTurn({ cursor: "3", changes, coalesced: 0 })));
    const stream = client.stream(plane.watchTopology, {});
    const states = [await stream.next(), await stream.next(), await stream.next()];
    expect(states.map((state) => state?.unavailable)).toEqual([["locks"], ["locks"], []]);
    expect(states.map((state) => state?.nodes?.items)).toEqual([[], undefined, undefined]);
  });
});
