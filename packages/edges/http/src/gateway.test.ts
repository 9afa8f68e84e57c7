import type { AuditEntry } from "@pi-controller/access";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { createRouter, parseTarget } from "./routes/router.ts";
import { ask, handshake, memberRoutes, nameOf } from "./testing/ask.ts";
import { makeThing, memoryProcedures, removeThing } from "./testing/memory-procedures.ts";
import { bearerOf, type UserName } from "./testing/memory-security.ts";
import { routeRequests } from "./testing/route-requests.ts";
import { asUser, startApi, type TestApi } from "./testing/start-api.ts";

/** Sends a valid request, as a stranger if there is no user. @returns the code of the refusal, if any */
type Edge = (
  api: TestApi,
  definition: ProcedureDefinition,
  user?: UserName,
) => Promise<ErrorCode | undefined>;

const origin = { address: "10.0.0.7", userAgent: "", correlationId: "walk" };
const match = createRouter(memberRoutes());
const offered = memoryProcedures().definitions.filter(({ http }) => http !== undefined);
const calls = offered.filter(({ yields }) => yields !== true);
const REFUSALS: Readonly<Record<number, ErrorCode>> = { 401: "UNAUTHENTICATED", 403: "PERMISSION_DENIED" };

function routeOf({ http, name }: ProcedureDefinition): string {
  if (http === undefined) throw new Error(`${name} has no route`);
  return nameOf(http);
}

/** The input of the sample request for a procedure. */
function inputOf(definition: ProcedureDefinition): object {
  const { body = {}, path = "" } = routeRequests[routeOf(definition)] ?? {};
  const target = parseTarget(path);
  const found = match(definition.http?.method ?? "", target.path);
  return { ...target.query, ...(body as object), ...(found.kind === "route" ? found.params : {}) };
}

const rest: Edge = async ({ url }, definition, user) => {
  const answer = await ask(url, routeOf(definition), user && asUser(user));
  await answer.arrayBuffer();
  return REFUSALS[answer.status];
};

const webSocket: Edge = async ({ url }, { http }, user) =>
  REFUSALS[await handshake(url, http?.path ?? "", user === undefined ? {} : asUser(user))];

/** All that an edge without routes has to do. */
const direct: Edge = async ({ gateway }, definition, user) => {
  const credentials = user === undefined ? {} : { bearer: bearerOf(user) };
  try {
    await gateway.call({ edge: "direct", credentials, origin }, definition, inputOf(definition));
    return undefined;
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return Object.values(REFUSALS).find((code) => code === error.code);
  }
};

/** Asks for each procedure in turn. @returns the refusal and the outcomes of the new audit records, by procedure */
async function walk(edge: Edge, definitions: readonly ProcedureDefinition[], user?: UserName) {
  const api = await startApi();
  const results: Record<string, { refusal: ErrorCode | undefined; audited: AuditEntry["outcome"][] }> = {};
  for (const definition of definitions) {
    const refusal = await edge(api, definition, user);
    results[definition.name] = {
      refusal,
      audited: api.security.records.splice(0).map(({ outcome }) => outcome),
    };
  }
  return results;
}

function expected(
  definitions: readonly ProcedureDefinition[],
  of: (definition: ProcedureDefinition) => object,
) {
  expect(definitions).not.toEqual([]);
  return Object.fromEntries(definitions.map((definition) => [definition.name, of(definition)]));
}

describe.each([
  ["REST", rest, calls],
  ["WebSockets", webSocket, offered.filter(({ yields }) => yields === true)],
  ["Gateway.call", direct, calls],
])("every procedure over %s", (_name, edge, definitions) => {
  it("refuses a stranger, and audits that once", async () => {
    const refused = () => ({ refusal: "UNAUTHENTICATED", audited: ["denied"] });
    expect(await walk(edge, definitions)).toEqual(expected(definitions, refused));
  });

  it("refuses a user without the right, and audits that once", async () => {
    const restricted = definitions.filter(({ right }) => right !== "authenticated");
    const refused = () => ({ refusal: "PERMISSION_DENIED", audited: ["denied"] });
    expect(await walk(edge, restricted, "nemo")).toEqual(expected(restricted, refused));
  });

  it("is audited once if it is a change or reads a secret, and otherwise not at all", async () => {
    const served = ({ effect, isSecret }: ProcedureDefinition) => ({
      refusal: undefined,
      audited: effect !== "read" || isSecret === true ? [expect.stringMatching(/allowed|failed/)] : [],
    });
    expect(await walk(edge, definitions, "ada")).toEqual(expected(definitions, served));
  });
});

describe("the gateway", () => {
  const ada = { edge: "direct", credentials: { bearer: bearerOf("ada") }, origin };

  it("names the edge and the client in the audit log", async () => {
    const { gateway, security } = await startApi();
    await gateway.call(ada, makeThing, { id: "jar", size: 1 });
    expect(security.records).toMatchObject([
      { actor: "ada", address: "10.0.0.7", action: "things.make", target: "jar", detail: "via direct" },
    ]);
  });

  it("keeps an invalid id out of the audit log", async () => {
    const { gateway, security } = await startApi();
    const call = gateway.call(ada, makeThing, { id: "pic_S3CRET", size: 1 });
    await expect(call).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    expect(security.records).toMatchObject([{ target: "", detail: "via direct INVALID_ARGUMENT" }]);
  });

  it("has one rate limit for a user on all edges", async () => {
    const { fetch, gateway, url } = await startApi({
      limits: { requestBurstOfUser: 1, requestsPerSecondOfUser: 0.001 },
    });
    expect((await fetch(`${url}/api/v1/things`)).status).toBe(200);
    await expect(gateway.call(ada, removeThing, { id: "box" })).rejects.toMatchObject({
      code: "RESOURCE_EXHAUSTED",
    });
  });

  it("does not offer a procedure that only peers may call", async () => {
    const { gateway } = await startApi();
    const { http: _, ...internal } = removeThing;
    await expect(gateway.call(ada, internal, { id: "box" })).rejects.toMatchObject({ code: "NOT_FOUND" });
  });

  it("audits each change that a procedure makes on its caller's behalf", async () => {
    const { gateway, security } = await startApi();
    const principal = await gateway.authenticate(ada.credentials, origin, makeThing);
    const context = gateway.contextOf({ ...ada, principal });
    const { call } = gateway.callsFor("restore");
    await call(makeThing, { id: "jar", size: 1 }, context);
    await expect(call(removeThing, { id: "none" }, context)).rejects.toMatchObject({ code: "NOT_FOUND" });
    const caller = { actor: "ada", via: "api-token", address: "10.0.0.7", correlationId: "walk" };
    expect(security.records).toMatchObject([
      { ...caller, action: "things.make", target: "jar", outcome: "allowed", detail: "via restore" },
      { ...caller, action: "things.remove-it", target: "none", outcome: "failed" },
    ]);
  });
});
