import { once } from "node:events";
import type { ElicitResult } from "@modelcontextprotocol/client";
import type { Rule } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { CALL_RATE } from "./client-limits.ts";
import { PLAN_LIFETIME_MS } from "./plans.ts";
import { type Agent, type AgentOptions, agree, post, revisions, startEdge } from "./testing/test-edge.ts";

const fanOn = { node: "garden", pin: "fan", value: "high" };
const reading: readonly Rule[] = [{ verbs: ["get", "list", "watch"], resources: ["*"] }];
const readTools = [
  "get_overview",
  "list_problems",
  "find_nodes",
  "explain_node",
  "list_events",
  "read_logs",
  "read_devices",
  "read_device_history",
  "read_rules",
  "read_pins",
  "find_apps",
  "find_deployments",
  "wait_for",
];

async function toolNames({ client }: Agent): Promise<string[]> {
  return (await client.listTools()).tools.map(({ name }) => name);
}

describe.each(revisions)("a client of revision %s", (revision) => {
  it("has its user confirm a change, which is audited with the client's name", async () => {
    const { connect, pins, records } = await startEdge();
    const questions: string[] = [];
    const reply = (question: string) => {
      questions.push(question);
      expect(records).toEqual([]);
      return agree();
    };
    const agent = await connect({ revision, reply });
    expect((await agent.call("set_pin", fanOn)).data).toMatchObject({ changed: true, value: "high" });
    expect(questions).toEqual([
      "Set GPIO17 (fan) of garden to high\nAfter 300 s the pin is released, and becomes an input.",
    ]);
    expect(pins.peer(1).simulation.pins.level(17)).toBe("high");
    expect(records).toMatchObject([
      { actor: "ada", action: "pins.reserve", detail: 'via mcp, token "laptop", client "test-agent 7"' },
    ]);
  });

  it.each<ElicitResult>([
    { action: "decline" },
    { action: "cancel" },
    { action: "accept", content: { confirm: false } },
  ])("changes nothing after the reply %j, and gets no plan to apply instead", async (result) => {
    const { changes, connect } = await startEdge();
    const agent = await connect({ revision, reply: () => result });
    expect((await agent.call("set_pin", fanOn)).data).toEqual({ changed: false, reason: expect.any(String) });
    const rename = { action: "update_node", node: "garden", name: "shed" };
    const { plan } = (await agent.call("plan_change", rename)).data;
    expect((await agent.call("apply_plan", { id: plan?.id })).data).toMatchObject({ changed: false });
    expect(changes).toEqual([]);
  });

  it("changes nothing if the reply comes too late, or the login has ended", async () => {
    const { changes, clock, connect, login } = await startEdge();
    const late = await connect({ revision, reply: () => clock.advance(PLAN_LIFETIME_MS).then(agree) });
    expect((await late.call("set_pin", fanOn)).data).not.toMatchObject({ changed: true });
    const reply = () => {
      login.isValid = false;
      return agree();
    };
    const revoked = await connect({ revision, reply });
    expect((await revoked.call("set_pin", fanOn)).data).toMatchObject({ error: "UNAUTHENTICATED" });
    expect(changes).toEqual([]);
  });

  it("gets a plan if it cannot prompt the user, and can apply it once", async () => {
    const { changes, connect } = await startEdge();
    const agent = await connect({ revision });
    const id = (await agent.call("set_pin", fanOn)).data.plan?.id;
    expect(changes).toEqual([]);
    const answers = await Promise.all([agent.call("apply_plan", { id }), agent.call("apply_plan", { id })]);
    expect(answers.map(({ data }) => data)).toMatchObject([{ changed: true }, { error: "NOT_FOUND" }]);
    expect(changes).toHaveLength(1);
  });
});

describe("a cancellation in revision 2025-11-25", () => {
  const revision = "2025-11-25";
  const call = { name: "set_pin", arguments: fanOn };

  /** Starts a call, and resolves when its question is on the screen. */
  async function ask(connect: (options: AgentOptions) => Promise<Agent>) {
    const [asked, reply] = [Promise.withResolvers<AbortSignal>(), Promise.withResolvers<ElicitResult>()];
    const { client } = await connect({
      revision,
      reply: (_text, withdrawn) => (asked.resolve(withdrawn), reply.promise),
    });
    const cancelled = new AbortController();
    const result = client.callTool(call, { signal: cancelled.signal }).catch(() => "cancelled");
    return {
      withdrawn: await asked.promise,
      cancel: () => cancelled.abort(),
      confirm: () => reply.resolve(agree()),
      result,
    };
  }

  it("withdraws the call's question, and leaves another client's call with the same id alone", async () => {
    const { changes, connect } = await startEdge();
    const [first, second] = [await ask(connect), await ask(connect)];
    first.cancel();
    await once(first.withdrawn, "abort");
    first.confirm();
    expect(second.withdrawn.aborted).toBe(false);
    second.confirm();
    expect(await second.result).not.toHaveProperty("isError", true);
    expect(changes).toHaveLength(1);
  });

  it("stops a plan from being applied even if it overtakes the call", async () => {
    const { changes, connect, edge } = await startEdge();
    const id = (await (await connect()).call("set_pin", fanOn)).data.plan?.id;
    const headers = new Headers({
      accept: "application/json, text/event-stream",
      "content-type": "application/json",
      "mcp-session-id": "session",
    });
    await post(
      edge,
      { jsonrpc: "2.0", method: "notifications/cancelled", params: { requestId: 7 } },
      headers,
    );
    const params = { name: "apply_plan", arguments: { id } };
    const response = await post(edge, { jsonrpc: "2.0", id: 7, method: "tools/call", params }, headers);
    expect(await response.text()).toContain("CANCELLED");
    expect(changes).toEqual([]);
  });
});

describe("a plan", () => {
  it("belongs to one token, and expires", async () => {
    const { changes, clock, connect } = await startEdge();
    const [agent, other] = [await connect(), await connect({ token: "other" })];
    const id = (await agent.call("set_pin", fanOn)).data.plan?.id;
    expect((await other.call("apply_plan", { id })).data).toMatchObject({ error: "NOT_FOUND" });
    await clock.advance(PLAN_LIFETIME_MS);
    expect((await agent.call("apply_plan", { id })).data).toMatchObject({ error: "NOT_FOUND" });
    expect(changes).toEqual([]);
  });

  it("needs the right when it is applied", async () => {
    const { changes, connect } = await startEdge();
    const id = (await (await connect()).call("set_pin", fanOn)).data.plan?.id;
    const demoted = await connect({ rules: [{ verbs: ["*"], resources: ["nodes"] }] });
    expect((await demoted.call("apply_plan", { id })).data).toMatchObject({ error: "PERMISSION_DENIED" });
    expect(changes).toEqual([]);
  });

  it("is not confirmed by a reply to a call with other input", async () => {
    const { changes, edge } = await startEdge();
    const headers = new Headers({
      "content-type": "application/json",
      "mcp-protocol-version": "2026-07-28",
      "mcp-method": "tools/call",
      "mcp-name": "set_pin",
    });
    const _meta = {
      "io.modelcontextprotocol/protocolVersion": "2026-07-28",
      "io.modelcontextprotocol/clientCapabilities": { elicitation: {} },
    };
    const call = async (more: object) => {
      const body = {
        jsonrpc: "2.0",
        id: 1,
        method: "tools/call",
        params: { name: "set_pin", _meta, ...more },
      };
      return ((await (await post(edge, body, headers)).json()) as { result: { requestState?: string } })
        .result;
    };
    const { requestState } = await call({ arguments: fanOn });
    const inputResponses = { confirmation: agree() };
    expect(await call({ arguments: fanOn, inputResponses })).toMatchObject({ resultType: "input_required" });
    const changed = { ...fanOn, seconds: 3_600 };
    expect(await call({ arguments: changed, inputResponses, requestState })).toMatchObject({ isError: true });
    expect(changes).toEqual([]);
  });
});

describe("rights", () => {
  it.each([{ rules: reading }, { isReadOnly: true }])("allow only reading with %j", async (options) => {
    const { changes, connect, records } = await startEdge();
    const admin = await connect();
    const id = (await admin.call("set_pin", fanOn)).data.plan?.id;
    const agent = await connect({ ...options, reply: agree });
    expect(await toolNames(agent)).toEqual(readTools);
    const hidden = (await toolNames(admin)).filter((name) => !readTools.includes(name));
    expect(hidden).toHaveLength(8);
    for (const name of hidden) {
      expect((await agent.call(name, { id })).data, name).toMatchObject({ error: "PERMISSION_DENIED" });
    }
    expect(changes).toEqual([]);
    expect(records.map(({ action, outcome }) => [action, outcome])).toEqual(
      hidden.map((name) => [`mcp.${name}`, "denied"]),
    );
  });

  it("decide which tools and actions are listed", async () => {
    const { connect } = await startEdge();
    const pinsOnly = await connect({ rules: [{ verbs: ["*"], resources: ["gpio"], namespaces: ["plant"] }] });
    expect(await toolNames(pinsOnly)).toEqual(["list_problems", "read_pins", "set_pin", "apply_plan"]);
    const { client } = await connect({
      rules: [{ verbs: ["update"], resources: ["nodes"], names: ["one-node"] }],
    });
    expect((await client.listTools()).tools).toMatchObject([
      { name: "list_problems" },
      { name: "plan_change", inputSchema: { properties: { action: { enum: ["update_node"] } } } },
      { name: "apply_plan" },
    ]);
  });
});

describe("limits", () => {
  it("keep all definitions under 4,000 tokens, at 3 bytes a token", async () => {
    const { client } = await (await startEdge()).connect();
    const definitions = JSON.stringify([client.getInstructions(), (await client.listTools()).tools]);
    expect(Buffer.byteLength(definitions)).toBeLessThan(12_000);
  });

  it("slow down one client, but not another", async () => {
    const { clock, connect } = await startEdge();
    const agent = await connect();
    for (let count = 0; count < CALL_RATE.burst; count++) {
      expect((await agent.call("find_nodes")).data).toHaveProperty("nodes");
    }
    expect((await agent.call("find_nodes")).data).toMatchObject({
      error: "RESOURCE_EXHAUSTED",
      retryAfterMs: 100,
    });
    expect((await (await connect({ token: "other" })).call("find_nodes")).data).toHaveProperty("nodes");
    await clock.advance(100);
    expect((await agent.call("find_nodes")).data).toHaveProperty("nodes");
  });
});
