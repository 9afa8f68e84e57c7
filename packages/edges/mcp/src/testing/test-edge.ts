// The edge with the official client, the real gateway and real owners of simulated pins, on a virtual clock.
import { Client, type ElicitResult, StreamableHTTPClientTransport } from "@modelcontextprotocol/client";
import { type AuditEntry, authorize, Gateway, type Principal } from "@pi-controller/access";
import { listNodes } from "@pi-controller/nodes/contract";
import { nodeView } from "@pi-controller/nodes/testing";
import { requesterOf, startGpioMesh } from "@pi-controller/pins/testing";
import type { ProcedureDefinition, Procedures } from "@pi-controller/procedures";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError, type NodeView, parseInput, type Rule } from "@pi-controller/schema";
import { onTestFinished } from "vitest";
import type * as z from "zod";
import { McpEdge } from "../edge.ts";

export const revisions = ["2026-07-28", "2025-11-25"] as const;

export interface AgentOptions {
  readonly revision?: (typeof revisions)[number];
  /** The user's reply to a question. Without it, the client cannot ask. */
  readonly reply?: (question: string, withdrawn: AbortSignal) => ElicitResult | Promise<ElicitResult>;
  readonly rules?: readonly Rule[];
  readonly token?: string;
  readonly isReadOnly?: boolean;
}

export interface Answer {
  readonly data: Record<string, unknown> & { readonly plan?: { readonly id: string } };
  readonly omitted?: readonly string[];
}

export interface Agent {
  readonly client: Client;
  readonly call: (name: string, input?: Record<string, unknown>) => Promise<Answer>;
}

export const agree = (): ElicitResult => ({ action: "accept", content: { confirm: true } });

/** The nodes are `kitchen` and `garden`. Both have the label `pin.fan=GPIO17`, and only `garden` has `pin.pump=GPIO22`. */
export async function startEdge() {
  const clock = new VirtualClock();
  const pins = await startGpioMesh({ nodes: 2, clock });
  onTestFinished(() => pins.dispose());
  const nodes: NodeView[] = [
    {
      ...nodeView(0),
      id: pins.peer(0).id,
      name: "kitchen",
      displayName: "Küche",
      labels: { "pin.fan": "GPIO17" },
    },
    {
      ...nodeView(1),
      id: pins.peer(1).id,
      name: "garden",
      labels: { "pin.fan": "GPIO17", "pin.pump": "GPIO22" },
    },
  ];
  const standIns = new Map<string, (input: never) => unknown>();
  /** Every dispatched call that is not a read. */
  const changes: { readonly name: string; readonly input: unknown }[] = [];
  const records: AuditEntry[] = [];
  const login = { isValid: true };

  /** Gives a procedure a handler. Its output needs only the fields that the tool reads. */
  function standIn<Input extends z.ZodObject>(
    { name }: ProcedureDefinition<Input>,
    handler: (input: z.output<Input>) => unknown,
  ): void {
    standIns.set(name, handler);
  }
  standIn(listNodes, ({ limit }) => ({ items: nodes.slice(0, limit), total: nodes.length }));

  const call: Procedures["call"] = async (definition, input, context) => {
    const { effect, name } = definition;
    if (effect !== "read") changes.push({ name, input });
    if (name.startsWith("pins."))
      return pins.finish(pins.peer(0).procedures.call(definition, input, context));
    const handler = standIns.get(name);
    if (handler === undefined) throw new MeshError("UNIMPLEMENTED", `${name} is not implemented`);
    return handler(parseInput(definition.input, input, "input") as never) as never;
  };
  const security = {
    gate: { check() {}, noteCode() {} },
    onCredentialsChanged() {},
    authenticator: {
      authenticate: async () => undefined,
      stillValid: () => login.isValid,
      renewed: () => undefined,
    },
    authorize,
    audit: { record: (entry: AuditEntry) => void records.push(entry) },
    evidence: { of: async () => "proof-of-ada" },
    intents: { sign: async () => "unused" },
  };
  const gateway = new Gateway({
    security,
    procedures: {
      call,
      turnsOff: (definition, input) => pins.peer(0).procedures.turnsOff(definition, input),
    },
    clock,
  });
  const edge = new McpEdge({ gateway, clock, logger: silentLogger, version: "1.2.3" });
  const connect = (options: AgentOptions = {}) => connectAgent(edge, options);
  return { changes, clock, connect, edge, login, nodes, pins, records, standIn };
}

/** Sends a message to the edge as ada. */
export function post(
  edge: McpEdge,
  body: unknown,
  headers: Headers,
  options: AgentOptions = {},
): Promise<Response> {
  const { isReadOnly = false, rules = [{ verbs: ["*"], resources: ["*"] }], token = "laptop" } = options;
  const principal: Principal = {
    userId: requesterOf("ada").userId,
    userName: "ada",
    roles: [],
    rules,
    via: "api-token",
    credentialId: token,
    credentialName: token,
    idleExpiresAt: null,
    expiresAt: null,
    canUnseal: false,
  };
  const origin = { address: "192.0.2.1", userAgent: "", correlationId: "request-1" };
  const caller = { credentials: {}, origin, principal };
  return edge.answer({ body, caller, closed: new AbortController().signal, headers, isReadOnly });
}

async function connectAgent(edge: McpEdge, options: AgentOptions): Promise<Agent> {
  const { reply, revision = "2026-07-28" } = options;
  const client = new Client(
    { name: "test-agent", version: "7" },
    {
      capabilities: reply === undefined ? {} : { elicitation: {} },
      versionNegotiation: { mode: revision === "2026-07-28" ? { pin: revision } : "legacy" },
    },
  );
  if (reply !== undefined)
    client.setRequestHandler("elicitation/create", ({ params }, { mcpReq }) =>
      reply(params.message, mcpReq.signal),
    );
  const fetch = async (url: string | URL, init?: RequestInit) => {
    const request = new Request(url, init);
    if (request.method !== "POST") return new Response(null, { status: 405 });
    return post(edge, await request.json(), request.headers, options);
  };
  await client.connect(new StreamableHTTPClientTransport(new URL("http://localhost/mcp"), { fetch }));
  onTestFinished(() => client.close());
  return {
    client,
    async call(name, input = {}) {
      const [content] = (await client.callTool({ name, arguments: input })).content;
      return JSON.parse(content?.type === "text" ? content.text : "") as Answer;
    },
  };
}
