// Walks every route in the catalog through /api/v2 and /api/v1. A new procedure is covered without a line here.

import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import type { Definition } from "@pi-controller/client/procedures";
import { reportValues } from "@pi-controller/devices/contract";
import { isInQuery, pathFields } from "@pi-controller/procedures/route";
import { describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { defaultLimits } from "./options.ts";
import { type CatalogApi, isProcedure, standIns, startCatalogApi } from "./testing/catalog-api.ts";
import { bearerOf, type UserName } from "./testing/memory-security.ts";
import { nodeId } from "./testing/samples.ts";
import { asUser, startApi } from "./testing/start-api.ts";

type Version = "v1" | "v2";

/** The procedures behind the routes of the specification. */
const SPECIFIED = [
  "clusters.add-nodes",
  "clusters.create",
  "clusters.delete",
  "clusters.get",
  "clusters.list",
  "clusters.list-nodes",
  "clusters.remove-node",
  "clusters.update",
  "nodes.deprovision",
  "nodes.get",
  "nodes.list",
  "nodes.provision",
  "nodes.update",
  "pins.get",
  "pins.list",
  "pins.release",
  "pins.reserve",
  "pins.write",
];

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
const requests = standIns.filter((each) => !("yields" in each));
const procedures = requests.filter(isProcedure);
const specified = procedures.filter(({ name }) => SPECIFIED.includes(name));
const withFields = procedures.filter(({ http, input }) =>
  Object.keys(input.shape).some(
    (field) => http !== undefined && !pathFields(http.path).includes(field) && !isInQuery(http, field),
  ),
);
const limitOf = ({ http }: Definition) =>
  (http !== undefined && "maxBodyBytes" in http ? http.maxBodyBytes : undefined) ??
  defaultLimits.maxBodyBytes;
const padded = (excess: number) => (definition: Definition) => "{}".padEnd(limitOf(definition) + excess);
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
  const inV1 = path.replace("/v2/", "/v1/").replace("/pins", "/gpio").replace("/pin-", "/gpio-");
  const target = (version === "v1" ? inV1 : path).replaceAll(/\{[^}]+\}/g, "x");
  const shallow = version === "v2" && method === "PATCH" ? "shallow=true&" : "";
  const response = await fetch(`${url}${target}?${shallow}${query}`, {
    method: version === "v1" && method === "PATCH" ? "PUT" : method,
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
  const [second, first] = [await walk("v1", definitions, trial), await walk("v2", definitions, trial)];
  expect(second).toEqual(first);
  return handledIn(first);
}

async function useUpRateLimit({ gateway }: CatalogApi): Promise<void> {
  const origin = { address: "127.0.0.1", userAgent: "", correlationId: "flood" };
  const take = () => gateway.authenticate({ bearer: bearerOf("ada") }, origin, { right: "authenticated" });
  while (await take().catch(() => false));
}

function handledIn(results: Record<string, Result>): string[] {
  return Object.keys(results).filter((name) => results[name]?.isHandled);
}

describe("the specification's routes in /api/v1", () => {
  it("reach their handlers", async () => {
    expect((await expectSame(specified, { user: "ada" })).sort()).toEqual(SPECIFIED);
  });

  it.each([undefined, "nemo", "mona", "tess", "ada"] as const)(
    "have the same rights and audit records for %s",
    async (user) => {
      await expectSame(specified, { user });
    },
  );

  it("charge the same rate limit", async () => {
    const handled = await expectSame(specified, { user: "ada", prepare: useUpRateLimit });
    expect(handled).toEqual(["pins.get", "pins.release"]);
  });

  it("take a body up to the same size", async () => {
    const some = specified.filter((each) => withFields.includes(each));
    expect(await expectSame(some, { user: "ada", bodyOf: padded(0) })).toEqual(namesOf(some));
    expect(await expectSame(some, { user: "ada", bodyOf: padded(1) })).toEqual([]);
  });

  it("keep the fields of a node that a PUT leaves out", async () => {
    const { url, fetch, nodes } = await startApi();
    const headers = { "content-type": "application/json" };
    for (const change of [{ labels: { room: "hall" } }, { labels: { floor: "1" } }, { name: "roof" }])
      await fetch(`${url}/api/v1/nodes/${nodeId(1)}`, {
        method: "PUT",
        headers,
        body: JSON.stringify(change),
      });
    const { labels, name } = nodes.get(nodeId(1)).value;
    expect({ labels, name }).toEqual({ labels: { floor: "1" }, name: "roof" });
  });
});

describe("any other request for /api/v1", () => {
  it("is not found, and runs nothing", async () => {
    const others = requests.filter(({ name }) => !SPECIFIED.includes(name));
    const results = Object.entries(await walk("v1", others, { user: "ada" }));
    expect(results.filter(([, { isHandled, status }]) => isHandled || status !== 404)).toEqual([]);
  });

  it.each([
    ["GET", "devices?name=pump", "Use GET /api/v2/devices"],
    [
      "PUT",
      "devices/pump",
      "Use PATCH /api/v2/devices/pump. A PUT there would remove the fields that you leave out",
    ],
    ["PUT", "rules/night", "Use PUT /api/v2/rules/night"],
    ["POST", "nodes", "Use POST /api/v2/nodes"],
    ["PATCH", "nodes/pi-a", "Use PATCH /api/v2/nodes/pi-a"],
    ["GET", "pins", "Use GET /api/v2/pins"],
    ["GET", "gpio/changes", "Use GET /api/v2/pins/changes"],
    ["PUT", "gpio/batch", "Use POST /api/v2/pins/batch"],
    ["POST", "gpio-stops", "Use POST /api/v2/pin-stops"],
    ["GET", "nodes/pi-a/gpio", "Use GET /api/v2/nodes/pi-a/pins"],
    ["DELETE", "nodes/pi-a/gpio-stop", "Use DELETE /api/v2/nodes/pi-a/pin-stop"],
    ["GET", "key-replacement", "Use GET /api/v2/keys/replacement"],
    ["DELETE", "devices", "Use /api/v2/devices"],
    ["GET", "nothing", "The API is /api/v2"],
  ])("names the successor of %s %s", async (method, path, advice) => {
    const { url } = await startCatalogApi();
    const response = await fetch(`${url}/api/v1/${path}`, { method });
    const { detail } = (await response.json()) as { detail: string };
    expect([response.status, detail.split(" not found. ")[1]]).toEqual([404, advice]);
  });

  it("names the successor of a WebSocket", async () => {
    const { url } = await startApi();
    const socket = new WebSocket(`${url.replace("http", "ws")}/api/v1/gpio/changes`);
    const [, response] = (await once(socket, "unexpected-response")) as [unknown, IncomingMessage];
    expect(response.statusCode).toBe(404);
    expect(await text(response)).toContain("Use /api/v2/pins/changes");
  });
});

describe("a request for /api/v2", () => {
  it("is subject to the rate limit, unless it finds an output or switches outputs off", async () => {
    const handled = handledIn(await walk("v2", requests, { user: "ada", prepare: useUpRateLimit }));
    expect(handled).toEqual(["devices.get", "pins.get", "pins.release", ...stops]);
  });

  it("may have a body up to the limit of its route", async () => {
    const handled = async (excess: number) =>
      handledIn(await walk("v2", withFields, { user: "ada", bodyOf: padded(excess) }));
    expect(await handled(0)).toEqual(namesOf(withFields));
    expect(await handled(1)).toEqual([]);
  });

  it("has the version in a header if it is refused", async () => {
    const { url } = await startApi();
    const { headers, status } = await fetch(`${url}/api/v2/nodes`, { headers: asUser("nemo") });
    expect([status, headers.get("api-version")]).toEqual([403, "2"]);
  });
});

describe("a change", () => {
  it.each(["dryRun=true", "dryRun=1", "dry-run"])(
    "does not run with ?%s, unless it gets that as its input",
    async (query) => {
      const others = changes.filter(({ input }) => !("dryRun" in input.shape));
      expect(handledIn(await walk("v2", others, { user: "ada", query }))).toEqual([]);
    },
  );

  it.each(["dryRun=false", "dryRun=False", "dry_run=0"])("runs with ?%s", async (query) => {
    const stop = procedures.filter(({ name }) => name === "pins.stop-all");
    expect(handledIn(await walk("v2", stop, { user: "ada", query }))).toEqual(["pins.stop-all"]);
  });

  it.each([
    ["dry_run=1", ["devices.report"]],
    ["dryRun=true", []],
  ])("takes ?%s for a sensor's reading only if that can be a channel", async (query, handled) => {
    const reports = procedures
      .filter(({ name }) => name === "devices.report")
      .map((each) => ({ ...each, http: { ...reportValues.http, ...each.http } as never }));
    const api = await startCatalogApi(reports);
    for (const report of reports) await send(api, "v2", report, { user: "ada", query });
    expect(api.handled).toEqual(handled);
  });

  it("is audited if it is a preview that its body asks for", async () => {
    const previews = changes.filter(({ http, input }) => http?.method === "POST" && "dryRun" in input.shape);
    const bodyOf = () => '{"dryRun":true}';
    const results = Object.values(await walk("v2", previews, { user: "ada", bodyOf }));
    const handled = results.filter(({ isHandled }) => isHandled);
    expect(handled).not.toEqual([]);
    expect(handled.filter(({ audited }) => audited.length === 0)).toEqual([]);
  });

  it("is audited if it ignores a dryRun in its body", async () => {
    const stop = procedures.filter(({ name }) => name === "pins.stop-all");
    const results = await walk("v2", stop, { user: "ada", bodyOf: () => '{"dryRun":true}' });
    expect(results["pins.stop-all"]).toMatchObject({ isHandled: true, audited: [{ outcome: "allowed" }] });
  });

  it("does not run with a stale If-Match, unless it compares that itself or is an emergency stop", async () => {
    const others = changes.filter((each) => !("isRevised" in each));
    const headers = { "if-match": '"0123456789abcdef"' };
    expect(handledIn(await walk("v2", others, { user: "ada", headers }))).toEqual(stops);
  });
});
