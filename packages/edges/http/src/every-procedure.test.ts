// Walks every procedure in the catalog over each edge. A new procedure or feature is covered without a line here.
import type { AuditEntry } from "@pi-controller/access";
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
import { bearerOf, type UserName } from "./testing/memory-security.ts";
import { asUser } from "./testing/start-api.ts";

/** Sends a request, as a stranger if there is no user. @returns its HTTP status, or the equivalent */
type Send = (api: CatalogApi, definition: Definition, user: UserName | undefined) => Promise<number>;

interface Result {
  readonly status: number | "served";
  readonly handled: readonly string[];
  readonly audited: readonly Pick<AuditEntry, "actor" | "outcome" | "detail">[];
}

const isStream = (definition: Definition) => isProcedure(definition) && definition.yields === true;
const pathOf = ({ http }: Definition) => (http?.path ?? "").replaceAll(/\{[^}]+\}/g, "x");

const rest: Send = async ({ url }, definition, user) => {
  const method = definition.http?.method ?? "";
  const response = await fetch(url + pathOf(definition), {
    method,
    headers: { "content-type": "application/json", ...(user && asUser(user)) },
    body: method === "POST" || method === "PUT" ? "{}" : null,
  });
  await response.arrayBuffer();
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
  // Released as a GET, which HTTP never audits, with the effect of its right, `create`. A new GET must declare that it only reads.
  if (edge === "http" && definition.name === "installation.get") return false;
  if (isDownload(definition)) return true;
  return !isProcedure(definition) || definition.effect !== "read" || definition.isSecret === true;
}

const requests = standIns.filter((definition) => !isStream(definition));

describe.each([
  { edge: "http", send: rest, definitions: requests, takesStrangers: true },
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
      handled: isStream(definition) ? [] : [definition.name],
      audited: needsAudit(definition, edge) ? record("ada", "allowed") : [],
    }));
  });
});
