// The official MCP clients of both protocol revisions, and the conformance suite, against a mesh of two peers.
// Features: mcp, jobs, logs, machine, nodes, pins, power
import { execFile } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { Client, StreamableHTTPClientTransport } from "@modelcontextprotocol/client";
import { StdioClientTransport } from "@modelcontextprotocol/client/stdio";
import { Client as LegacyClient } from "@modelcontextprotocol/sdk/client/index.js";
import { StdioClientTransport as LegacyStdioTransport } from "@modelcontextprotocol/sdk/client/stdio.js";
import { StreamableHTTPClientTransport as LegacyHttpTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";
import { ElicitRequestSchema } from "@modelcontextprotocol/sdk/types.js";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { bundleDirectory, repositoryRoot } from "../../scripts/processes.ts";
import { bearerOf, nodeOf } from "../support/acts.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const run = promisify(execFile);
/** For polls that ask other nodes. */
const SLOWLY = { interval: 500 };
const PICTL = join(bundleDirectory, "pictl");
const CONFORMANCE = join(repositoryRoot, "test/node_modules/@modelcontextprotocol/conformance/dist/index.js");
/** These checks call the suite's own sample tools, such as `test_logging_tool`, and fail on any server without them. */
const NEED_SAMPLE_TOOLS = [
  "sep-2575-server-rejects-undeclared-capability",
  "sep-2575-missing-capability-http-400",
  "sep-2575-http-server-no-independent-requests-on-stream",
  "sep-2575-server-no-log-without-loglevel",
];

type Data = Record<string, unknown>;
type Way = { readonly token: string } | { readonly pictl: readonly string[] };

interface Agent {
  listTools(): Promise<{ readonly tools: readonly { readonly name: string }[] }>;
  callTool(call: { name: string; arguments: Data }): Promise<unknown>;
}

const cleanup = new Cleanup();
let peer: PeerProcess;
let hotNode: string;
let env: Record<string, string>;
/** The confirmation prompts that the user has seen in this test. */
let questions: string[];

beforeAll(async () => {
  // This board heats up fastest.
  const flags = ["--board", "simulated-pi-zero-2w"];
  const [first, hot] = await enrolMesh(cleanup, 2, { meshName: "agents", flags });
  writeFileSync(join(hot.dataDirectory, "board-faults"), "overheat\n");
  peer = first;
  hotNode = await nodeOf(hot);
  const labels = { "pin.fan": "GPIO17" };
  expect((await peer.send("PATCH", `/api/v2/nodes/${hotNode}`, { labels })).status).toBe(200);

  const { password, userName } = peer.access;
  env = { HOME: cleanup.temporaryDirectory(), NODE: process.execPath, PATH: process.env["PATH"] ?? "" };
  const { fingerprint256 } = new X509Certificate(await (await fetch(`${peer.url}/root.pem`)).text());
  const login = [
    "login",
    peer.url.replace("http:", "https:"),
    "--user",
    userName,
    "--fingerprint",
    fingerprint256,
  ];
  await run(PICTL, login, { env: { ...env, PICTL_PASSWORD: password } });
});
afterAll(() => cleanup.run());

async function connect(revision: string, way: Way, canAsk: boolean, name = "agent"): Promise<Agent> {
  questions = [];
  const agree = ({ params }: { readonly params: { readonly message: string } }) => {
    questions.push(params.message);
    return { action: "accept" as const, content: { confirm: true } };
  };
  const info = { name, version: revision };
  const capabilities = canAsk ? { elicitation: {} } : {};
  const url = new URL(`${peer.url}/mcp`);
  const http = (token: string) => ({ requestInit: { headers: bearerOf(token) } });
  const stdio = (flags: readonly string[]) => ({ command: PICTL, args: ["mcp", ...flags], env });
  if (revision === "2025-11-25") {
    const client = new LegacyClient(info, { capabilities });
    if (canAsk) client.setRequestHandler(ElicitRequestSchema, agree);
    onTestFinished(() => client.close());
    const transport =
      "token" in way
        ? new LegacyHttpTransport(url, http(way.token))
        : new LegacyStdioTransport(stdio(way.pictl));
    await client.connect(transport);
    return client;
  }
  const client = new Client(info, { capabilities, versionNegotiation: { mode: { pin: revision } } });
  if (canAsk) client.setRequestHandler("elicitation/create", agree);
  onTestFinished(() => client.close());
  await client.connect(
    "token" in way
      ? new StreamableHTTPClientTransport(url, http(way.token))
      : new StdioClientTransport(stdio(way.pictl)),
  );
  return client;
}

async function call(agent: Agent, name: string, input: Data = {}): Promise<Data> {
  const { content } = (await agent.callTool({ name, arguments: input })) as { content: [{ text: string }] };
  return (JSON.parse(content[0].text) as { data: Data }).data;
}

/** Makes a change, through its plan if there is one. */
async function change(agent: Agent, name: string, input: Data): Promise<Data> {
  const result = await call(agent, name, input);
  const plan = result["plan"] as { readonly id: string } | undefined;
  return plan === undefined ? result : call(agent, "apply_plan", { id: plan.id });
}

/** The levels of the hot node's reserved pins, as REST reports them. */
async function levels(): Promise<unknown[]> {
  const { body } = await peer.request(`/api/v2/pins?node=${hotNode}`);
  const { items } = body as { items: { observed: { value: { level: string } | null } }[] };
  return items.map(({ observed }) => observed.value?.level);
}

/** The conformance suite sends no token. This adds one, and leaves all other headers as they are. */
async function relayWithToken(): Promise<string> {
  const { hostname, port } = new URL(peer.url);
  const relay = createServer((incoming, outgoing) => {
    const headers = { ...incoming.headers, ...bearerOf(peer.access.apiToken) };
    const { method, url: path } = incoming;
    const forwarded = request({ hostname, port, method, path, headers, agent: false }, (answer) => {
      answer.pipe(outgoing.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
  });
  onTestFinished(() => relay.close().closeAllConnections());
  await once(relay.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${(relay.address() as AddressInfo).port}/mcp`;
}

// These run first, while the board heats up.
describe("the conformance suite", () => {
  it.each<[string, string, string[]]>([
    ["server-initialize", "2025-11-25", []],
    ["ping", "2025-11-25", []],
    ["tools-list", "2026-07-28", []],
    ["dns-rebinding-protection", "2026-07-28", []],
    ["http-header-validation", "2026-07-28", []],
    ["server-stateless", "2026-07-28", NEED_SAMPLE_TOOLS],
  ])("passes %s of %s", async (scenario, revision, expectedFailures) => {
    const results = cleanup.temporaryDirectory();
    const flags = ["--url", await relayWithToken(), "--scenario", scenario, "--spec-version", revision];
    // It fails if any check does, so its report is what counts.
    const output = await run(process.execPath, [CONFORMANCE, "server", ...flags, "-o", results]).catch(
      String,
    );
    const checks = globSync(join(results, "*", "checks.json")).flatMap(
      (file) => JSON.parse(readFileSync(file, "utf8")) as { id: string; status: string }[],
    );
    const ids = (status: string) => checks.filter((check) => check.status === status).map(({ id }) => id);
    expect(ids("FAILURE"), JSON.stringify(output)).toEqual(expectedFailures);
    expect(ids("SUCCESS"), JSON.stringify(output)).not.toEqual([]);
  });
});

describe("an agent", () => {
  it("changes nothing with a read-only token, nor through pictl by default", async () => {
    const scope = [{ verbs: ["get", "list", "watch"], resources: ["*"] }];
    const { password } = peer.access;
    const created = await peer.send("POST", "/api/v2/api-tokens", {
      name: "reader",
      expiresInDays: 1,
      scope,
      password,
    });
    const { token } = created.body as { token: string };
    const requests = {
      set_pin: { node: "pi-b", pin: "fan", value: "high" },
      stop_outputs: { reason: "Test" },
      run_job: { script: "true" },
      deploy: { yaml: "{name: hello, image: hello}" },
      plan_change: { action: "update_node", node: "pi-b", name: "renamed" },
      apply_plan: { id: "any" },
    };
    for (const [revision, way] of [
      ["2026-07-28", { token }],
      ["2025-11-25", { pictl: [] }],
    ] as const) {
      const agent = await connect(revision, way, true);
      const listed = (await agent.listTools()).tools.map(({ name }) => name);
      expect(await call(agent, "get_overview")).toMatchObject({ nodeCount: 2, emergencyStops: [], jobs: [] });
      for (const [name, input] of Object.entries(requests)) {
        expect(listed).not.toContain(name);
        expect(await change(agent, name, input)).toMatchObject({ error: "PERMISSION_DENIED" });
      }
      expect(questions).toEqual([]);
    }
    expect(await levels()).toEqual([]);
    expect((await peer.send("POST", "/mcp?readonly=true", {})).status).toBe(400);
  });

  it("runs a job, and reads its output", async () => {
    const agent = await connect("2026-07-28", { token: peer.access.apiToken }, false);
    const { job: id } = await change(agent, "run_job", { script: "echo hello; exit 3", nodes: ["pi-b"] });
    await expect
      .poll(() => call(agent, "wait_for", { kind: "job", id }), SLOWLY)
      .toMatchObject({
        state: "failed",
        runs: [{ node: "pi-b", exitCode: 3, output: expect.stringContaining("hello") }],
      });
  });

  it("edits labels, reads events, logs and an input, and plans a restart", async () => {
    const agent = await connect("2025-11-25", { token: peer.access.apiToken }, false);
    const node = "pi-a";
    expect(
      await change(agent, "plan_change", { action: "update_node", node, labels: ["room=shed"] }),
    ).toMatchObject({ labels: ["room=shed"] });
    await expect
      .poll(() => call(agent, "list_events", { node, type: "cluster.*" }), SLOWLY)
      .toMatchObject({ events: expect.arrayContaining([expect.stringContaining("changed its labels")]) });
    for (const source of ["peer", "journal"]) {
      expect(await call(agent, "read_logs", { node: "pi-b", source, limit: 1 })).toMatchObject({
        lines: [expect.any(String)],
      });
    }
    expect(await change(agent, "set_pin", { node, pin: "GPIO4", value: "input" })).toMatchObject({
      mode: "input",
    });
    expect(await call(agent, "plan_change", { action: "restart_nodes", nodes: ["pi-b"] })).toMatchObject({
      next: expect.stringContaining("pictl power restart pi-b"),
    });
  });

  it.each([
    { revision: "2026-07-28", transport: "HTTP", canAsk: true },
    { revision: "2025-11-25", transport: "HTTP", canAsk: true },
    { revision: "2025-11-25", transport: "HTTP", canAsk: false },
    { revision: "2026-07-28", transport: "pictl", canAsk: true },
    { revision: "2025-11-25", transport: "pictl", canAsk: true },
  ])(
    "diagnoses a hot node and switches its fan: $revision over $transport, asking: $canAsk",
    async ({ canAsk, revision, transport }) => {
      const way = transport === "HTTP" ? { token: peer.access.apiToken } : { pictl: ["--allow-changes"] };
      const name = `${transport}-${String(canAsk)}`;
      const agent = await connect(revision, way, canAsk, name);
      await expect
        .poll(() => call(agent, "find_nodes", { sort: "temperature", limit: 1 }), SLOWLY)
        .toMatchObject({ nodes: [{ name: "pi-b", problems: expect.arrayContaining(["hot"]) }] });
      await expect
        .poll(() => call(agent, "explain_node", { node: "pi-b" }), SLOWLY)
        .toMatchObject({
          events: expect.arrayContaining([expect.stringContaining("pi-b is hot")]),
          failedChecks: expect.arrayContaining([expect.objectContaining({ name: "Temperature" })]),
          labels: ["pin.fan=GPIO17"],
        });

      for (const [value, expected] of [
        ["high", ["high"]],
        ["low", ["low"]],
        ["release", []],
      ] as const) {
        expect(await change(agent, "set_pin", { node: "pi-b", pin: "fan", value })).toMatchObject({
          changed: true,
        });
        await expect.poll(levels, SLOWLY).toEqual(expected);
      }
      expect(questions).toHaveLength(canAsk ? 3 : 0);
      await expect
        .poll(
          async () => ((await peer.request("/api/v2/audit?limit=20")).body as { items: unknown[] }).items,
          SLOWLY,
        )
        .toContainEqual(
          expect.objectContaining({
            action: "pins.release",
            detail: expect.stringContaining(`client "${name} ${revision}"`),
          }),
        );
    },
  );
});
