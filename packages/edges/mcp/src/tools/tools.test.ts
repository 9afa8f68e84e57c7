import { createCluster } from "@pi-controller/clusters/contract";
import { getJob, readRunOutput, submitJob } from "@pi-controller/jobs/contract";
import { readJournal, showLog } from "@pi-controller/logs/contract";
import { listEvents, removeNode, updateNode } from "@pi-controller/nodes/contract";
import { getOperation } from "@pi-controller/operations/contract";
import { planPower } from "@pi-controller/power/contract";
import { describe, expect, it, vi } from "vitest";
import { agree, startEdge } from "../testing/test-edge.ts";

const time = new Date(0).toISOString();
const ULID = "01ARZ3NDEKTSV4RRFFQ69G5FAV";
const operation = {
  id: ULID,
  title: "Create the cluster home",
  state: "running",
  progress: 0,
  steps: [],
  remarks: [],
};

describe("reading", () => {
  it("explains a node with the available data, and lists what is missing", async () => {
    const { connect, records, standIn } = await startEdge();
    standIn(listEvents, ({ node }) => ({
      items: [
        ...Array.from({ length: 50 }, () => ({ timestamp: time, type: "newer.type", node, data: {} })),
        { timestamp: time, type: "hardware.temperature.high", node, data: { celsius: 83 } },
      ],
    }));
    standIn(readJournal, ({ unit = "cron.service" }) => ({
      items: ["older", "newer"].map((message) => ({ time, priority: "err", unit, message })),
    }));
    const agent = await connect({
      rules: [{ verbs: ["*"], resources: ["nodes", "events", "journal", "metrics"] }],
    });
    const { data, omitted } = await agent.call("explain_node", { node: "garden" });
    expect(data).toMatchObject({
      problems: ["under-voltage"],
      events: [
        ...Array.from({ length: 10 }, () => `${time} newer.type: garden {}`),
        `${time} hardware.temperature.high: garden is hot: 83.0 °C`,
      ],
      journal: [`${time} err cron.service: newer`, `${time} err cron.service: older`],
      kernelLog: [`${time} err kernel: newer`, `${time} err kernel: older`],
    });
    expect(omitted).toEqual(
      expect.arrayContaining(["peerLog: no permission", "failedChecks: nodes.doctor is not implemented"]),
    );
    expect(records).toEqual([]);
  });

  it("keeps the newest lines of a log that is too long", async () => {
    const { connect, standIn } = await startEdge();
    const entry = (index: number) => ({ time, level: "warn", fields: { index }, message: "x".repeat(500) });
    standIn(showLog, ({ limit }) => ({ items: Array.from({ length: limit }, (_, index) => entry(index)) }));
    const { data, omitted } = await (await connect()).call("read_logs", { node: "garden", limit: 200 });
    expect((data["lines"] as string[])[0]).toContain("index=199");
    expect(omitted).toContainEqual(expect.stringMatching(/^data.lines: \d+ more did not fit$/));
  });

  it("reports omitted nodes and invalid arguments", async () => {
    const agent = await (await startEdge()).connect();
    expect((await agent.call("find_nodes", { limit: 1 })).omitted).toEqual(["nodes: 1 more match"]);
    expect((await agent.call("find_nodes", { sort: "colour" })).data).toMatchObject({
      error: "INVALID_ARGUMENT",
      message: expect.stringContaining("sort"),
    });
  });

  it("waits for an operation, but no longer than asked", async () => {
    const { clock, connect, standIn } = await startEdge();
    const get = vi.fn(() => ({ ...operation, endedAt: null }));
    standIn(getOperation, get);
    const waiting = (await connect()).call("wait_for", { kind: "operation", id: ULID, seconds: 2 });
    await vi.waitFor(() => expect(get).toHaveBeenCalled(), { timeout: 20_000 });
    await clock.advance(2_000);
    expect((await waiting).data).toMatchObject({
      operation: ULID,
      state: "running",
      next: expect.stringContaining("wait_for"),
    });
    expect(get).toHaveBeenCalledTimes(5);
  });
});

describe("run_job", () => {
  const script = "echo \u202ehidden";

  it("shows the whole script, and returns the end of the output", async () => {
    const { changes, connect, nodes, standIn } = await startEdge();
    const run = { id: "run-1", job: ULID, nodeName: "garden", state: "failed", exitCode: 3 };
    const job = { id: ULID, state: "failed", latestRuns: [run], unreachable: [] };
    standIn(submitJob, () => job);
    standIn(getJob, () => job);
    standIn(readRunOutput, ({ cursor }) => {
      const base64 = btoa(cursor === undefined ? "x".repeat(5_000) : "No such file");
      return { chunks: [{ run: run.id, base64 }], cursor: "next", isDone: cursor !== undefined };
    });
    const reply = vi.fn(agree);
    const { data, omitted } = await (await connect({ reply })).call("run_job", { script, nodes: ["garden"] });
    expect(reply).toHaveBeenCalledWith(
      "Run this script on garden, for at most 300 s:\necho \\u202ehidden",
      expect.any(AbortSignal),
    );
    expect(changes).toMatchObject([{ input: { script, placement: { nodes: [nodes[1]?.id] } } }]);
    expect(data).toMatchObject({
      runs: [{ exitCode: 3, output: expect.stringMatching(/^x+No such file$/) }],
    });
    expect(omitted).toContain("output on garden: 2012 earlier bytes");
  });

  it("reports a submitted job even if its result cannot be read", async () => {
    const { connect, standIn } = await startEdge();
    standIn(submitJob, () => ({ id: ULID }));
    const { data } = await (await connect({ reply: agree })).call("run_job", { script });
    expect(data).toMatchObject({ changed: true, job: ULID });
  });
});

describe("plan_change", () => {
  it("edits labels, and keeps the others", async () => {
    const { changes, connect, nodes, standIn } = await startEdge();
    standIn(updateNode, () => nodes[1]);
    const agent = await connect();
    const change = { action: "update_node", node: "garden" };
    expect((await agent.call("plan_change", { ...change, labels: ["room"] })).data).toHaveProperty("error");
    const { plan } = (await agent.call("plan_change", { ...change, labels: ["room=shed", "pin.fan-"] })).data;
    expect(plan).toMatchObject({ details: ["Set the label room=shed", "Remove the label pin.fan"] });
    await agent.call("apply_plan", { id: plan?.id });
    const labels = { "pin.pump": "GPIO22", room: "shed" };
    expect(changes).toEqual([{ name: "nodes.update", input: { id: nodes[1]?.id, labels } }]);
  });

  it("refuses a field that the action would ignore", async () => {
    const agent = await (await startEdge()).connect();
    const change = { action: "delete_cluster", cluster: "home", nodes: ["garden"] };
    expect((await agent.call("plan_change", change)).data).toEqual({
      error: "INVALID_ARGUMENT",
      message: "delete_cluster(cluster) does not take nodes",
    });
  });

  it("removes a node that was added by hand, but plans nothing for a member", async () => {
    const { changes, connect, nodes, standIn } = await startEdge();
    standIn(removeNode, () => null);
    nodes.splice(0, 1, ...nodes.slice(0, 1).map((node) => ({ ...node, kind: "manual" as const })));
    const agent = await connect();
    const remove = async (node: string) =>
      (await agent.call("plan_change", { action: "remove_node", node })).data;
    expect(await remove("garden")).toMatchObject({
      message: expect.stringContaining("pictl nodes revoke garden"),
    });
    await agent.call("apply_plan", { id: (await remove("kitchen")).plan?.id });
    expect(changes).toEqual([{ name: "nodes.remove", input: { id: nodes[0]?.id } }]);
  });

  it("changes a cluster only as it was planned", async () => {
    const { connect, standIn } = await startEdge();
    let version = "v1";
    let created = 0;
    const steps = [{ id: "prepare", title: "Prepare kitchen" }];
    standIn(createCluster, ({ dryRun }) => {
      if (!dryRun) created++;
      return { version, canStart: true, nodes: [], volumes: [], operation: { ...operation, steps } };
    });
    const agent = await connect();
    const change = { action: "create_cluster", cluster: "home", nodes: ["kitchen", "garden"] };
    const stale = (await agent.call("plan_change", change)).data.plan?.id;
    version = "v2";
    const { plan } = (await agent.call("plan_change", change)).data;
    expect(plan).toMatchObject({ details: ["K3s v2", "1. Prepare kitchen"] });
    expect((await agent.call("apply_plan", { id: stale })).data).toMatchObject({ error: "ABORTED" });
    expect(created).toBe(0);
    expect((await agent.call("apply_plan", { id: plan?.id })).data).toMatchObject({ operation: ULID });
    expect(created).toBe(1);
  });

  it("leaves changes that need a password to the user", async () => {
    const { connect, standIn } = await startEdge();
    standIn(planPower, () => ({ title: "Restart garden", skipped: [], remarks: [] }));
    const { data } = await (await connect()).call("plan_change", {
      action: "restart_nodes",
      nodes: ["garden"],
    });
    expect(data.plan).toBeUndefined();
    expect(data["next"]).toContain("pictl power restart garden");
  });
});
