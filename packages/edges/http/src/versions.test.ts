// Walks every route in the catalog through both versions of the API. A new procedure is covered without a line here.
import type { Definition } from "@pi-controller/client/procedures";
import { reportValues } from "@pi-controller/devices/contract";
import { isInQuery, pathFields } from "@pi-controller/procedures/route";
import { v1Method, v1Path } from "@pi-controller/procedures/v1";
import { describe, expect, it } from "vitest";
import { defaultLimits } from "./options.ts";
import { routeNames } from "./routes/route-names.ts";
import { type CatalogApi, isProcedure, standIns, startCatalogApi } from "./testing/catalog-api.ts";
import { bearerOf, type UserName } from "./testing/memory-security.ts";
import { asUser } from "./testing/start-api.ts";
import { ONLY_IN_V2 } from "./v1/bindings.ts";

type Version = "v1" | "v2";

interface Trial {
  readonly user?: UserName | undefined;
  readonly query?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly bodyOf?: (definition: Definition) => string;
  /** Runs before each request. */
  readonly prepare?: (api: CatalogApi) => Promise<void>;
}

interface Result {
  readonly status: number;
  readonly isHandled: boolean;
  readonly audited: readonly object[];
}

const namesOf = (some: readonly Definition[]) => some.map(({ name }) => name);
const requests = standIns.filter(
  (each) => !("yields" in each) && !ONLY_IN_V2.includes(routeNames(each).operationId),
);
const procedures = requests.filter(isProcedure);
const withFields = procedures.filter(({ http, input }) =>
  Object.keys(input.shape).some(
    (field) => http !== undefined && !pathFields(http.path).includes(field) && !isInQuery(http, field),
  ),
);
const limitOf = ({ http }: Definition) =>
  (http !== undefined && "maxBodyBytes" in http ? http.maxBodyBytes : undefined) ??
  defaultLimits.maxBodyBytes;
const changes = requests.filter(
  (each) => each.http?.method !== "GET" && !(isProcedure(each) && each.effect === "read"),
);
const stops = namesOf(procedures.filter(({ isUrgent }) => isUrgent));

async function send(
  { url }: CatalogApi,
  version: Version,
  definition: Definition,
  trial: Trial,
): Promise<number> {
  const { method = "", path = "" } = definition.http ?? {};
  const { bodyOf = () => "{}", headers, query = "", user } = trial;
  const target = (version === "v1" ? v1Path(path) : path).replaceAll(/\{[^}]+\}/g, "x");
  const shallow = version === "v2" && method === "PATCH" ? "shallow=true&" : "";
  const response = await fetch(`${url}${target}?${shallow}${query}`, {
    method: version === "v1" ? v1Method(method) : method,
    headers: {
      "content-type": "application/json",
      "x-correlation-id": "walk",
      ...(user && asUser(user)),
      ...headers,
    },
    body: ["GET", "DELETE"].includes(method) ? null : bodyOf(definition),
  });
  await response.arrayBuffer();
  return response.status;
}

/** @returns the results by the names of the definitions */
async function walk(
  version: Version,
  definitions: readonly Definition[],
  trial: Trial,
): Promise<Record<string, Result>> {
  expect(definitions).not.toEqual([]);
  const api = await startCatalogApi();
  const results: Record<string, Result> = {};
  for (const definition of definitions) {
    await trial.prepare?.(api);
    const status = await send(api, version, definition, trial);
    const isHandled = api.handled.splice(0).includes(definition.name);
    results[definition.name] = { status, isHandled, audited: api.security.records.splice(0) };
    // Otherwise the audit log would treat this many requests as a flood, and only count them.
    await api.clock.advance(60_000);
  }
  return results;
}

/** @returns the names of the definitions whose handlers have run */
async function expectSame(definitions: readonly Definition[], trial: Trial): Promise<string[]> {
  const [released, current] = [await walk("v1", definitions, trial), await walk("v2", definitions, trial)];
  expect(released).toEqual(current);
  return handledIn(current);
}

function handledIn(results: Record<string, Result>): string[] {
  return Object.keys(results).filter((name) => results[name]?.isHandled);
}

describe("/api/v1 and /api/v2", () => {
  it.each([undefined, "nemo", "mona", "tess", "ada"] as const)(
    "have the same rights and audit records for %s",
    async (user) => {
      await expectSame(requests, { user });
    },
  );

  it("charge the same rate limit, from which only emergency stops are free", async () => {
    async function useUp({ gateway }: CatalogApi): Promise<void> {
      const origin = { address: "127.0.0.1", userAgent: "", correlationId: "flood" };
      const take = () =>
        gateway.authenticate({ bearer: bearerOf("ada") }, origin, { right: "authenticated" });
      while (await take().catch(() => false));
    }
    expect(await expectSame(requests, { user: "ada", prepare: useUp })).toEqual(stops);
  });

  it("take a body up to the same size", async () => {
    const padded = (excess: number) => (definition: Definition) => "{}".padEnd(limitOf(definition) + excess);
    expect(await expectSame(withFields, { user: "ada", bodyOf: padded(0) })).toEqual(namesOf(withFields));
    expect(await expectSame(withFields, { user: "ada", bodyOf: padded(1) })).toEqual([]);
  });
});

describe.each(["v1", "v2"] as const)("a change in /api/%s", (version) => {
  it.each(["dryRun=true", "dryRun=1", "dry-run"])(
    "does not run with ?%s, unless it gets that as its input",
    async (query) => {
      const others = changes.filter(({ input }) => !("dryRun" in input.shape));
      expect(handledIn(await walk(version, others, { user: "ada", query }))).toEqual([]);
    },
  );

  it.each(["dryRun=false", "dryRun=False", "dry_run=0"])("runs with ?%s", async (query) => {
    const stop = procedures.filter(({ name }) => name === "pins.stop-all");
    expect(handledIn(await walk(version, stop, { user: "ada", query }))).toEqual(["pins.stop-all"]);
  });

  it.each([
    ["dry_run=1", ["devices.report"]],
    ["dryRun=true", []],
  ])("takes ?%s for a sensor's reading only if that can be a channel", async (query, handled) => {
    const reports = procedures
      .filter(({ name }) => name === "devices.report")
      .map((each) => ({ ...each, http: { ...reportValues.http, ...each.http } as never }));
    const api = await startCatalogApi(reports);
    for (const report of reports) await send(api, version, report, { user: "ada", query });
    expect(api.handled).toEqual(handled);
  });

  it("is audited if it is a preview that its body asks for", async () => {
    const previews = changes.filter(({ http, input }) => http?.method === "POST" && "dryRun" in input.shape);
    const bodyOf = () => '{"dryRun":true}';
    const results = Object.values(await walk(version, previews, { user: "ada", bodyOf }));
    const handled = results.filter(({ isHandled }) => isHandled);
    expect(handled).not.toEqual([]);
    expect(handled.filter(({ audited }) => audited.length === 0)).toEqual([]);
  });

  it("is audited if it ignores a dryRun in its body", async () => {
    const stop = procedures.filter(({ name }) => name === "pins.stop-all");
    const results = await walk(version, stop, { user: "ada", bodyOf: () => '{"dryRun":true}' });
    expect(results["pins.stop-all"]).toMatchObject({ isHandled: true, audited: [{ outcome: "allowed" }] });
  });

  it("does not run with a stale If-Match, unless it compares that itself or is an emergency stop", async () => {
    const others = changes.filter((each) => !("isRevised" in each));
    const headers = { "if-match": '"0123456789abcdef"' };
    expect(handledIn(await walk(version, others, { user: "ada", headers }))).toEqual(stops);
  });
});
