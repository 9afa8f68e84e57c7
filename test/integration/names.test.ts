// A name works wherever an id does. The requests are generated from the catalog, so a new route is covered by itself.
// Features: all
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type * as z from "zod";
import { type Definition, definitions } from "../../packages/client/src/procedures.ts";
import { issueClientCertificate, userIdSchema } from "../../packages/core/access/src/contract/index.ts";
import { reservationIdSchema } from "../../packages/core/hardware/src/schemas/reservation.ts";
import { type HttpMethod, hasBody, pathFields } from "../../packages/core/procedures/src/route.ts";
import { nodeIdSchema } from "../../packages/core/schema/src/index.ts";
import { addUser, logIn } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { fieldsOf, unwrapped, validInput } from "../support/valid-input.ts";
import { waitFor } from "../support/wait.ts";

type Fields = Record<string, unknown>;

const cleanup = new Cleanup();
let peer: PeerProcess;
let self: string;
const ids = new Map<string, string>();

/** The node is down, so that requests for it change nothing. No name here would pass for an id. */
const kinds = [
  { schema: nodeIdSchema, name: "pi-b" },
  { schema: userIdSchema, name: "mona" },
  { schema: unwrapped(issueClientCertificate.input.shape.userId), name: "mona" },
  { schema: reservationIdSchema, name: "lamp" },
];

async function ask(method: string, path: string, body?: unknown, token?: string) {
  const answer = await fetch(`${peer.url}/api/v2${path}`, {
    method,
    headers: { authorization: `Bearer ${token ?? peer.access.apiToken}`, "content-type": "application/json" },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  const text = await answer.text();
  const { correlationId: _, ...fields } = (text.startsWith("{") ? JSON.parse(text) : { text }) as Fields;
  return { status: answer.status, body: fields };
}

async function create(path: string, body: Fields): Promise<Fields> {
  const answer = await ask("POST", path, body);
  expect(answer).toMatchObject({ status: 201 });
  return answer.body;
}

const confirmed = (body: Fields = {}) => ({ ...body, password: peer.access.password });
const reserve = (name: string, resource: string, namespace = "default") =>
  create("/pins", { node: "pi-a", name, namespace, resource, mode: { kind: "output" }, ttlMs: 600_000 });

async function tokenFor(name: string, scope: readonly Fields[]): Promise<string> {
  return String((await create("/api-tokens", confirmed({ name, scope, expiresInDays: 1 })))["token"]);
}

/** @returns the first message, or else the close code and reason */
function firstOf(path: string): Promise<unknown> {
  const headers = { authorization: `Bearer ${peer.access.apiToken}` };
  const socket = new WebSocket(`${peer.url.replace("http", "ws")}${path}`, { headers });
  return new Promise((resolve) => {
    socket.addEventListener("message", ({ data }) => resolve(JSON.parse(String(data))));
    socket.addEventListener("close", ({ code, reason }) => resolve({ code, reason }));
  }).finally(() => socket.close());
}

beforeAll(async () => {
  const env = { PI_CONTROLLER_USER_RATE_LIMIT: "10000", PI_CONTROLLER_ADDRESS_RATE_LIMIT: "10000" };
  const [first, second] = await startMesh(cleanup, 2, { env });
  peer = first;
  ids.set("pi-b", (await second.session()).node);
  await second.kill("SIGTERM");
  await waitFor("pi-b has left", async () => (await peer.stateOf("pi-b")) === "left");
  self = (await peer.session()).node;
  const user = confirmed({ name: "mona", roles: ["monitor"], newPassword: "staple-staple-staple" });
  ids.set("mona", String((await create("/users", user))["id"]));
  ids.set("lamp", String((await reserve("lamp", "GPIO20"))["id"]));
});
afterAll(() => cleanup.run());

const kindOf = (schema: z.ZodType) => kinds.find((kind) => kind.schema.def === unwrapped(schema).def);

// A pending node is none of the mesh's nodes.
const served = definitions.filter(({ name }) => !name.startsWith("pending-nodes."));
const allFields = served.flatMap((definition) =>
  Object.entries(definition.input.shape as Record<string, z.ZodType>).flatMap(([top, schema]) =>
    [{ path: [], schema, inputWith: (value: unknown) => value }, ...fieldsOf(schema)].map((field) => {
      const path = [top, ...field.path].join(".").replaceAll(".0", "[0]");
      const given = (text: string) => ({ [top]: field.inputWith(text) });
      return { title: `${definition.name} ${path}`, definition, given, path, schema: field.schema };
    }),
  ),
);
const cases = allFields.flatMap((field) => {
  const name = kindOf(field.schema)?.name;
  return name === undefined ? [] : { ...field, name };
});

/** A body gets a field too many, so that the node validates the request and does not run it. */
function send(definition: Definition, given: Fields): Promise<unknown> {
  const { method, path } = definition.http as { method: HttpMethod; path: string };
  const input = { ...validInput(definition) };
  for (const field of Object.keys(input)) {
    const kind = kindOf(definition.input.shape[field]);
    if (kind !== undefined) input[field] = ids.get(kind.name);
  }
  const text = JSON.stringify({ ...input, ...given }).replaceAll('"samplesamplesamp"', `"${self}"`);
  const all = JSON.parse(text) as Record<string, string>;
  const rest = Object.fromEntries(Object.entries(all).filter(([field]) => !pathFields(path).includes(field)));
  const target = path.replace(/\{(\w+)\}/g, (_, field: string) => encodeURIComponent(all[field] ?? ""));
  const query = `?${new URLSearchParams(rest).toString()}`;
  if ("yields" in definition) return firstOf(target + query);
  const short = target.slice("/api/v2".length);
  return hasBody(method) ? ask(method, short, { ...rest, tooMany: true }) : ask(method, short + query);
}

/** Times and measurements differ between two answers. */
const withoutNumbers = (answer: unknown) =>
  JSON.stringify(answer).replace(/(?<![A-Za-z\d]|"status":)[\d.]+|T[\d:.]+Z/g, "0");

describe.each(cases)("$title", ({ definition, given, name, path }) => {
  it("gives the same answer for a name as for its id", async () => {
    const byId = await send(definition, given(ids.get(name) ?? ""));
    expect(JSON.stringify(byId)).not.toContain("There is no node called");
    expect(withoutNumbers(await send(definition, given(name)))).toBe(withoutNumbers(byId));
  });

  it("refuses an unknown name", async () => {
    const isInPath = pathFields(definition.http?.path ?? "").includes(path);
    const named = isInPath ? {} : { fields: [{ field: path }] };
    const problem = { status: 404, body: { reason: "UNKNOWN_NAME", ...named } };
    const closed = { code: 4404, reason: "There is no node called greenhouse" };
    expect(await send(definition, given("greenhouse"))).toMatchObject(
      "yields" in definition ? closed : problem,
    );
  });
});

it("finds fields in paths, queries, lists and variants", () => {
  expect(cases.map(({ title }) => title)).toEqual(
    expect.arrayContaining([
      "users.get id",
      "devices.list node",
      "pins.write-batch writes[0].id",
      "rules.create when.node",
      "old-cards.restore node",
    ]),
  );
});

it.each(["events", "pins/channel"])("takes names on the WebSocket %s", async (path) => {
  expect(await firstOf(`/api/v2/${path}?node=pi-a`)).toMatchObject({ kind: "hello", node: self });
  expect(await firstOf(`/api/v2/${path}?node=greenhouse`)).toMatchObject({ code: 4404 });
});

it("accepts the id of a node that is gone in a filter", async () => {
  const answer = await ask("GET", `/events?node=12D3KooW${"a".repeat(44)}`);
  expect(answer).toMatchObject({ status: 200, body: { items: [] } });
});

/** The ids for which the generated cases know no name, and why. */
const otherIds: Readonly<Record<string, string>> = {
  "^(backup-policies|clusters|deployments|packages)\\.\\S+ id$| (placement\\.)?cluster$":
    "Its id is its name",
  "^jobs\\.\\S+ id$| (oldNode|lostNode)$": "Its feature looks up names itself",
  "^(api-tokens|join-tokens|oidc-providers|signatures)\\.(revoke|plan-removal) id$| (backup\\.)?target$":
    "Tested below",
  "^backups\\.(keep|remove)-target id$|^api-tokens\\.(get|history|undo) id$": "Tested below",
  "^(apps|backups|conflicts|operations|problems|sessions|signatures|terminals)\\.\\S+ id$": "It has no name",
  " (chatId|correlationId|folder\\.id|overruledId|planId)$": "It identifies no object that has a name",
  "^pins\\.changes id$": "Tested below",
};

it("covers every field that takes an id, or says why not", () => {
  const covered = new Set(cases.map(({ title }) => title));
  const unexplained = allFields
    .filter(
      ({ path, schema }) =>
        /(^|\.)(id|\w+Id|node|\w+Node|cluster|target)$/.test(path) && unwrapped(schema).def.type === "string",
    )
    .map(({ title }) => title)
    .filter(
      (title) => !covered.has(title) && !Object.keys(otherIds).some((each) => new RegExp(each).test(title)),
    );
  expect(unexplained).toEqual([]);
});

const isUnknown = (field: string) => ({ status: 404, body: { reason: "UNKNOWN_NAME", fields: [{ field }] } });

describe("a filter by a device", () => {
  const rulesOf = (device: string, token?: string) => ask("GET", `/rules?device=${device}`, undefined, token);
  beforeAll(async () => {
    for (const name of ["bell", "horn"])
      await create("/devices", { name, node: "pi-a", kind: "switch", virtual: true });
  });

  it("is refused if the device does not exist", async () => {
    expect(await rulesOf("bell")).toMatchObject({ status: 200, body: { items: [] } });
    expect(await rulesOf("bel")).toMatchObject(isUnknown("device"));
  });

  it("finds the rules of one that was deleted", async () => {
    await create("/rules", { name: "loud", while: { device: "horn", is: "on" }, alert: { title: "Loud" } });
    await ask("DELETE", "/devices/horn");
    expect(await rulesOf("horn")).toMatchObject({ body: { items: [{ name: "loud" }] } });
  });

  it("does not reveal one that the caller may not see", async () => {
    const token = await tokenFor("rules", [{ verbs: ["list"], resources: ["rules"] }]);
    expect(await rulesOf("bell", token)).toMatchObject(isUnknown("device"));
  });
});

it.each(["events", "locks", "quotas", "service-offers", "workloads"])(
  "refuses an unknown cluster as a filter of %s",
  async (noun) => {
    expect(await ask("GET", `/${noun}?cluster=attic`)).toMatchObject({ status: 404 });
  },
);

it("accepts a removed user in a filter of the audit log", async () => {
  expect(await ask("GET", "/audit?actor=gone")).toMatchObject({ status: 200, body: { items: [] } });
});

describe("the plan of a removal", () => {
  it("takes the name of a user, a node or an API token", async () => {
    const { id: token } = await create("/api-tokens", confirmed({ name: "my laptop", expiresInDays: 1 }));
    for (const [kind, name, id] of [
      ["user", "mona", ids.get("mona")],
      ["node", "pi-b", ids.get("pi-b")],
      ["api-token", "my%20laptop", String(token)],
    ]) {
      const byId = await ask("GET", `/removal-plans/${kind}/${id}`);
      expect(byId.status).toBe(200);
      expect(await ask("GET", `/removal-plans/${kind}/${name}`)).toEqual(byId);
    }
  });

  it("does not reveal another user's name", async () => {
    const headers = await logIn(peer, await addUser(peer, "guest", []));
    const answer = await fetch(`${peer.url}/api/v2/removal-plans/user/mona`, { headers });
    expect(await answer.json()).toMatchObject({ reason: "UNKNOWN_NAME" });
  });
});

it("takes the folder of a backup target, in paths and bodies", async () => {
  const folder = cleanup.temporaryDirectory();
  const added = await ask("POST", "/nodes/pi-a/backup-targets", { kind: "folder", place: folder });
  expect(added).toMatchObject({ status: 200 });
  const find = (target: string) => ask("POST", "/deployments/shop/backups/find", { target });
  expect(await find("/media/none")).toMatchObject(isUnknown("target"));
  expect(await find(folder)).not.toMatchObject(isUnknown("target"));
  const path = `/backup-targets/${encodeURIComponent(folder)}`;
  expect(await ask("DELETE", `/nodes/pi-b${path}`)).toMatchObject({ body: { reason: "UNKNOWN_NAME" } });
  expect(await ask("DELETE", `/nodes/pi-a${path}`)).toMatchObject({ status: 204 });
});

it("looks up an OpenID provider by its issuer", async () => {
  const issuer = encodeURIComponent("https://login.example.org");
  expect((await ask("POST", `/oidc-providers/${issuer}/revoke`, confirmed())).body).toMatchObject({
    detail: "There is no OpenID provider called https://login.example.org",
  });
});

it("writes a pin by the name of its reservation", async () => {
  const { token } = await reserve("fan", "GPIO21");
  expect(await ask("PUT", "/pins/fan", { token, value: { level: "high" } })).toMatchObject({ status: 200 });
});

it("takes names and ids in a list with commas", async () => {
  const path = `/api/v2/pins/changes?node=pi-a&id=fan,${ids.get("lamp")}`;
  expect(await firstOf(`${path},lamp`)).toMatchObject({ kind: "hello" });
  expect(await firstOf(`${path},lam`)).toEqual({ code: 4404, reason: "There is no reservation called lam" });
});

it("takes a node's name in a reading", async () => {
  await create("/devices", { name: "air", node: "pi-a", kind: "sensor", source: "api" });
  const { status } = await ask("POST", "/devices/air/readings", { node: "pi-a", values: { value: 1 } });
  expect(status).toBeLessThan(300);
});

it("refuses a shared name, unless the caller may know only one of its objects", async () => {
  const [{ id }, other] = [await reserve("twin", "GPIO22", "shop"), await reserve("twin", "GPIO23")];
  const { body } = await ask("GET", "/pins/twin");
  expect(body).toMatchObject({ status: 400, reason: "AMBIGUOUS_NAME", fields: [{ field: "id" }] });
  for (const each of [id, other["id"]]) expect(body["detail"]).toContain(each);
  const token = await tokenFor("shop", [{ verbs: ["get"], resources: ["gpio"], namespaces: ["shop"] }]);
  expect(await ask("GET", "/pins/twin", undefined, token)).toMatchObject({ body: { id } });
  expect(await ask("GET", "/pins/lamp", undefined, token)).toMatchObject({
    body: { reason: "UNKNOWN_NAME" },
  });
});

it("gives a name the rights of its id, and does not reveal whether a name exists", async () => {
  const names = [self, "pi-b", "nobody"];
  const token = await tokenFor("one-node", [{ verbs: ["get"], resources: ["nodes"], names }]);
  const get = (path: string) => ask("GET", path, undefined, token);
  expect(await get("/nodes/pi-a")).toMatchObject({ status: 200 });
  for (const [noun, name] of [
    ["nodes", "pi-b"],
    ["users", "mona"],
    ["pins", "lamp"],
  ] as const) {
    const refusal = await get(`/${noun}/${name}`);
    expect(refusal.status).toBe(403);
    expect(JSON.stringify(await get(`/${noun}/nobody`))).toBe(
      JSON.stringify(refusal).replace(name, "nobody"),
    );
  }
});

it("revokes tokens by their names, and audits their ids", async () => {
  // As long as an id.
  const name = "grafanadashboard";
  const tokens = {
    "api-tokens": await create("/api-tokens", confirmed({ name, expiresInDays: 1 })),
    "join-tokens": await create("/join-tokens", confirmed({ label: name, uses: 1, expiresInHours: 1 })),
  };
  for (const [noun, { id }] of Object.entries(tokens)) {
    expect((await ask("POST", `/${noun}/${name}/revoke`, confirmed())).status).toBeLessThan(300);
    const { body } = await ask("GET", "/audit?limit=5");
    expect(body["items"]).toContainEqual(expect.objectContaining({ target: id }));
  }
});

it("finds an API token by its name to show it, list its history and undo it", async () => {
  const { id } = await create("/api-tokens", confirmed({ name: "backups", expiresInDays: 1 }));
  expect(await ask("GET", "/api-tokens/backups")).toMatchObject({ status: 200, body: { id } });
  expect(await ask("GET", "/api-tokens/backups/history")).toMatchObject({ status: 200 });
  expect(await ask("POST", "/api-tokens/backups/undo", confirmed())).toMatchObject({ status: 200 });
});
