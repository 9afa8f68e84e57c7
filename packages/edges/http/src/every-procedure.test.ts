// Walks every procedure in the catalog over each edge. A new procedure or feature is covered without a line here.
import type { AuditEntry, GateFacts } from "@pi-controller/access";
import type { Definition } from "@pi-controller/client/procedures";
import { MeshError, statusOfCode } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { handshake } from "./testing/ask.ts";
import {
  type CatalogApi,
  isDownload,
  isProcedure,
  standIns,
  startCatalogApi,
} from "./testing/catalog-api.ts";
import { resources } from "./testing/catalog-resources.ts";
import { bearerOf, type UserName } from "./testing/memory-security.ts";
import { asUser } from "./testing/start-api.ts";

/** Sends a request, as a stranger if there is no user. @returns its HTTP status, or the equivalent */
type Send = (
  api: CatalogApi,
  definition: Definition,
  user: UserName | undefined,
  body?: object,
) => Promise<number>;

interface Result {
  readonly status: number | "served";
  readonly handled: readonly string[];
  readonly audited: readonly Pick<AuditEntry, "actor" | "outcome" | "detail">[];
}

const isStream = (definition: Definition) => isProcedure(definition) && definition.yields === true;
const pathOf = ({ http }: Definition) => (http?.path ?? "").replaceAll(/\{[^}]+\}/g, "x");

/** The handlers that a REST request runs. A resource that was created is read once, for its entity tag. */
function runsOf({ name }: Definition): string[] {
  return [name, ...resources.filter(({ create }) => create === name).map(({ read }) => read)];
}

const rest: Send = async ({ url }, definition, user, body = {}) => {
  const method = definition.http?.method ?? "";
  const response = await fetch(url + pathOf(definition) + (method === "PATCH" ? "?shallow=true" : ""), {
    method,
    headers: { "content-type": "application/json", ...(user && asUser(user)) },
    body: ["POST", "PUT", "PATCH"].includes(method) ? JSON.stringify(body) : null,
  });
  await (isStream(definition) ? response.body?.cancel() : response.arrayBuffer());
  return response.status;
};

const webSocket: Send = ({ url }, definition, user) =>
  handshake(url, pathOf(definition), user ? asUser(user) : {});

/** A call that a procedure makes on its caller's behalf. The caller is always known by then. */
const restore: Send = async ({ gateway }, definition, user) => {
  if (user === undefined || !isProcedure(definition)) throw new Error("Not possible in a restore");
  const credentials = { bearer: bearerOf(user) };
  const origin = { address: "10.0.0.7", userAgent: "", correlationId: "walk" };
  const principal = await gateway.authenticate(credentials, origin, definition);
  try {
    await gateway
      .callsFor("restore")
      .call(definition, {}, gateway.contextOf({ credentials, origin, principal }));
    return 200;
  } catch (error) {
    if (error instanceof MeshError) return statusOfCode[error.code].http;
    throw error;
  }
};

/** Sends a request for each definition in turn, and compares the results, by name, with the expected ones. */
async function expectResults(
  { send, definitions }: { readonly send: Send; readonly definitions: readonly Definition[] },
  user: UserName | undefined,
  expected: (definition: Definition) => Result,
): Promise<void> {
  expect(definitions).not.toEqual([]);
  const api = await startCatalogApi();
  const results: Record<string, Result> = {};
  for (const definition of definitions) {
    const status = await send(api, definition, user);
    results[definition.name] = {
      status: status < 300 ? "served" : status,
      handled: api.handled.splice(0),
      audited: api.security.records
        .splice(0)
        .map(({ actor, outcome, detail }) => ({ actor, outcome, detail })),
    };
    // Otherwise the audit log would treat this many requests as a flood, and only count them.
    await api.clock.advance(60_000);
  }
  expect(results).toEqual(Object.fromEntries(definitions.map((each) => [each.name, expected(each)])));
}

function needsAudit(definition: Definition, edge: string): boolean {
  // It is a GET, which HTTP never audits, and has the effect of its right, `create`. A new GET must declare that it only reads.
  if (edge === "http" && definition.name === "installation.get") return false;
  if (isDownload(definition)) return true;
  return !isProcedure(definition) || definition.effect !== "read" || definition.isSecret === true;
}

const requests = standIns.filter((definition) => !isStream(definition));

describe.each([
  { edge: "http", send: rest, definitions: standIns, takesStrangers: true },
  { edge: "websocket", send: webSocket, definitions: standIns.filter(isStream), takesStrangers: true },
  { edge: "restore", send: restore, definitions: requests.filter(isProcedure), takesStrangers: false },
])("every procedure via $edge", ({ definitions, edge, send, takesStrangers }) => {
  // Over HTTP, the status stands in for the edge's name.
  const detail = expect.stringMatching(edge === "restore" ? /^via restore\b/ : /^\d{3}\b/);
  const record = (actor: string, outcome: AuditEntry["outcome"]) => [{ actor, outcome, detail }];

  if (takesStrangers) {
    it("rejects an unauthenticated request, and audits it once", async () => {
      const refused = { status: 401, handled: [], audited: record("anonymous", "denied") };
      await expectResults({ send, definitions }, undefined, () => refused);
    });
  }

  it("rejects a user without the right, and audits it once", async () => {
    const restricted = definitions.filter(({ right }) => right !== "authenticated");
    const refused = { status: 403, handled: [], audited: record("nemo", "denied") };
    await expectResults({ send, definitions: restricted }, "nemo", () => refused);
  });

  it("runs once for an admin, and is audited once if it is a change or reads a secret", async () => {
    await expectResults({ send, definitions }, "ada", (definition) => ({
      status: "served",
      handled: isStream(definition) ? [] : send === rest ? runsOf(definition) : [definition.name],
      audited: needsAudit(definition, edge) ? record("ada", "allowed") : [],
    }));
  });
});

describe("the gate for sensitive changes", () => {
  const kindOf = (definition: Definition) => (isDownload(definition) ? undefined : definition.changes);
  const namesOf = (some: readonly Definition[]) => some.map(({ name }) => name);
  const ofCredentials = requests.filter((each) => kindOf(each) === "credentials");
  const sensitive = requests.filter((each) => (kindOf(each) ?? "state") !== "state");
  const withOwnCode = ["second-factor.disable", "second-factor.renew-codes"];

  /** @returns the names of the procedures that an admin with such a credential gets to run */
  async function openTo(facts: Partial<GateFacts>, tried: readonly Definition[], via = "api-token") {
    expect(tried).not.toEqual([]);
    const api = await startCatalogApi();
    Object.assign(api.security, { gateFacts: { ...api.security.gateFacts, ...facts }, bearerKind: via });
    for (const definition of tried) await rest(api, definition, "ada");
    return api.handled;
  }

  it("knows the kind of every change", () => {
    const isRead = (each: Definition) => isDownload(each) || (isProcedure(each) && each.effect === "read");
    expect(namesOf(standIns.filter((each) => !isRead(each) && kindOf(each) === undefined))).toEqual([]);
  });

  it("covers every procedure that takes a password, except the one that takes the code", () => {
    const others = standIns.filter((each) => "password" in each.input.shape && !sensitive.includes(each));
    expect(namesOf(others)).toEqual(["second-factor.verify"]);
  });

  it("covers the procedures that weaken a protection", () => {
    const weakening = ["devices.lift", "devices.reset", "devices.update", "rules.delete", "rules.disable"];
    expect(namesOf(sensitive)).toEqual(expect.arrayContaining(weakening));
  });

  it("lets a job change neither credentials nor configuration", async () => {
    expect(await openTo({}, sensitive, "job")).toEqual([]);
  });

  it("lets a token with a scope make only the changes of configuration that need a right", async () => {
    const granted = sensitive.filter(
      (each) => !ofCredentials.includes(each) && each.right !== "authenticated",
    );
    expect(await openTo({ isProgram: true, hasScope: true }, sensitive)).toEqual(granted.flatMap(runsOf));
  });

  it("asks a session for a code before each of them, where codes are required", async () => {
    const facts = { hasFactor: true, isFactorRequired: true };
    expect(await openTo(facts, sensitive, "session")).toEqual(withOwnCode);
  });

  it("asks a full token for a code before each change of credentials", async () => {
    expect(await openTo({ isProgram: true, hasFactor: true }, ofCredentials)).toEqual(withOwnCode);
  });

  it("asks a token for a code whenever it sends the password", async () => {
    const api = await startCatalogApi();
    api.security.gateFacts = { ...api.security.gateFacts, isProgram: true, hasFactor: true };
    for (const definition of sensitive.filter(({ input }) => "password" in input.shape))
      await rest(api, definition, "ada", { password: "secret" });
    expect(api.handled).toEqual(withOwnCode);
  });

  it("also applies to the calls of a restore", async () => {
    const api = await startCatalogApi();
    api.security.gateFacts = { ...api.security.gateFacts, hasScope: true };
    for (const definition of ofCredentials) expect(await restore(api, definition, "ada")).toBe(403);
  });

  it("never holds up everyday use", async () => {
    const everyday = requests.filter((each) => kindOf(each) === "state");
    const facts = { hasScope: true, hasFactor: true, isFactorRequired: true };
    expect(await openTo(facts, everyday, "session")).toEqual(namesOf(everyday));
  });

  it("announces who has changed credentials, and from where", async () => {
    const api = await startCatalogApi();
    for (const definition of requests.filter(({ name }) => /^api-tokens\.(?!undo)/.test(name)))
      await rest(api, definition, "ada");
    expect(api.security.credentialChanges).toMatchObject([
      { by: "ada", change: "created an API token", address: "127.0.0.1" },
      { by: "ada", change: "revoked an API token", target: "x" },
    ]);
  });
});
