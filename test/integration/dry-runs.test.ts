// A dry run fails where the real request would, and leaves no trace. `resources.test.ts` tries one of every resource.
// Features: all
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { addUser, logIn, nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { pacedFetch } from "../support/paced-fetch.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

type Request = readonly [method: string, path: string, body?: object | undefined];

const cleanup = new Cleanup();
let peer: PeerProcess;
let login: Readonly<Record<string, string>>;

/** Stands for the admin's password in a body. */
const password = "<password>";

async function ask([method, path, body]: Request, query = "", headers = login) {
  const response = await pacedFetch(`${peer.url}/api/v2/${path}${query}`, {
    method,
    headers: { ...headers, "content-type": "application/json" },
    body: body === undefined ? null : JSON.stringify(body).replace(password, () => peer.access.password),
  });
  const text = await response.text();
  return { status: response.status, text, body: JSON.parse(text || "{}") as Record<string, unknown> };
}
const tryOut = (request: Request, headers = login) => ask(request, "?dryRun=true", headers);

/** On the node that the user is not connected to. */
const relay = (name: string, gpio: number) => ({ name, node: "pi-b", kind: "switch", gpio });
const daily = { type: "time", at: "06:00", timeZone: "UTC" };
const rule = (name: string, action: object = { type: "set", device: "lamp", value: "on" }) => ({
  name,
  when: daily,
  enabled: false,
  actions: [action],
});
const channel = (name: string) => ({ name, kind: "webhook", url: "http://127.0.0.1:1/home", paused: true });
const user = (name: string) => ({ name, roles: ["monitor"], newPassword: "staple-staple-staple", password });
const schedule = (name: string) => ({
  name,
  command: ["true"],
  schedule: { cron: "0 3 * * *" },
  paused: true,
});
const role = { rules: [{ verbs: ["get"], resources: ["nodes"] }], password };
const compose = (text: string) => ({ files: [{ path: "compose.yaml", content: btoa(text) }] });

beforeAll(async () => {
  const [first, second] = await startMesh(cleanup, 2);
  peer = first;
  login = await logIn(peer, peer.access);
  const house: Request[] = [
    ["POST", "devices", relay("lamp", 17)],
    ["POST", "devices", { ...relay("fan", 18), node: "pi-a" }],
    [
      "POST",
      "pins",
      { node: await nodeOf(second), resource: "GPIO22", mode: { kind: "output" }, ttlMs: null },
    ],
    ["POST", "rules", rule("morning")],
    ["POST", "alert-channels", channel("phone")],
    ["POST", "jobs", schedule("nightly")],
    ["PUT", "roles/family", role],
    ["PUT", "roles/unused", role],
    ["POST", "users", { ...user("kim"), roles: ["family"] }],
  ];
  for (const request of house) expect((await ask(request)).text).not.toContain('"detail"');
  await waitFor("the rule is listed", async () => (await ask(["GET", "rules/morning"])).status === 200);
});
afterAll(() => cleanup.run());

describe("a dry run is refused like the real request", () => {
  it.each<[string, ...Request]>([
    ["a device whose name is taken", "POST", "devices", relay("lamp", 5)],
    ["a device on another device's pin", "POST", "devices", relay("new", 17)],
    ["a device on a reserved pin", "POST", "devices", relay("new", 22)],
    ["a device on a pin that the board uses", "POST", "devices", relay("new", 0)],
    [
      "a device on a node that is no member",
      "POST",
      "devices",
      { ...relay("new", 5), node: `12D3KooW${"a".repeat(44)}` },
    ],
    ["a device that is rewired to a reserved pin", "PATCH", "devices/lamp", { gpio: 22 }],
    ["a device that moves to a taken pin", "PATCH", "devices/fan", { node: "pi-b", gpio: 17 }],
    ["the deletion of an unknown device", "DELETE", "devices/new"],
    ["a rule whose name is taken", "POST", "rules", rule("morning")],
    [
      "a rule with an unknown device",
      "POST",
      "rules",
      rule("new", { type: "set", device: "none", value: "on" }),
    ],
    ["a rule with an unknown job", "PUT", "rules/morning", rule("morning", { type: "job", job: "none" })],
    ["a role with a wrong password", "PUT", "roles/new", { ...role, password: "not-the-password" }],
    ["the removal of a role in use", "POST", "roles/family/remove", { password }],
    ["a user whose name is taken", "POST", "users", user("kim")],
    ["a user with an unknown role", "PATCH", "users/kim", { roles: ["none"], password }],
    ["the removal of the last admin", "POST", "users/admin/remove", { password }],
    ["a schedule that never runs", "POST", "jobs", { ...schedule("new"), schedule: { cron: "0 3 31 2 *" } }],
    ["a job with an unknown role", "POST", "jobs", { ...schedule("new"), role: "none" }],
    ["the deletion of an unknown job", "DELETE", "jobs/new"],
    ["a view with an unknown device", "PUT", "views/new", { items: [{ device: "none" }] }],
    ["an app without services", "PUT", "apps/new", compose("services: {}")],
    ["the deletion of an unknown app", "DELETE", "apps/new"],
    ["a channel whose name is taken", "POST", "alert-channels", channel("phone")],
    ["a channel without a destination", "POST", "alert-channels", { name: "new", kind: "email" }],
    [
      "a template without a pin",
      "PUT",
      "node-templates/new",
      { labels: { a: "b" }, devices: [{ name: "led", kind: "switch" }] },
    ],
  ])("for %s", async (_, ...request) => {
    const [tried, real] = [await tryOut(request), await ask(request)];
    expect(real.text).not.toContain("Invalid body");
    expect(real.status).toBeGreaterThanOrEqual(400);
    expect([tried.status, tried.body["reason"]], tried.text).toEqual([real.status, real.body["reason"]]);
  });

  it("for a login that cannot sign", async () => {
    const { token } = (await ask(["POST", "session/jwt"])).body;
    const view: Request = ["PUT", "views/new", { items: [] }];
    expect((await tryOut(view, { authorization: `Bearer ${String(token)}` })).status).toBe(403);
  });
});

describe("a dry run that passes", () => {
  const lastRecord = async () => (await ask(["GET", "audit?limit=1"])).body["items"];

  it.each<[string, string, object | undefined, string]>([
    ["POST", "devices", relay("new", 5), "devices/new"],
    ["POST", "rules", rule("new"), "rules/new"],
    ["POST", "alert-channels", channel("new"), "alert-channels/new"],
    ["POST", "jobs", schedule("new"), "jobs/new"],
    ["POST", "users", user("new"), "users/new"],
    ["POST", "nodes", { address: "127.0.0.1:1", name: "new" }, "nodes/new"],
    ["PUT", "node-templates/new", { labels: { a: "b" } }, "node-templates/new"],
    ["PATCH", "devices/fan", { node: "pi-b" }, "devices/fan"],
    ["DELETE", "jobs/nightly", undefined, "jobs/nightly"],
    ["POST", "roles/unused/remove", { password }, "roles/unused"],
    ["POST", "users/kim/remove", { password }, "users/kim"],
  ])("changes nothing, and is not audited: %s %s", async (method, path, body, shownAt) => {
    const state = async () => {
      const { body: shown, status } = await ask(["GET", shownAt]);
      return [status, shown["node"], await lastRecord()];
    };
    const before = await state();
    const { status, text } = await tryOut([method, path, body]);
    expect(status, text).toBeLessThan(300);
    expect(await state()).toEqual(before);
  });

  it("is audited if the user lacks the right", async () => {
    const monitor = await logIn(peer, await addUser(peer, "mona", ["monitor"]));
    await tryOut(["DELETE", "devices/lamp"], monitor);
    expect(await lastRecord()).toMatchObject([{ actor: "mona", outcome: "denied" }]);
  });
});

it("refuses dryRun in the body of a node template", async () => {
  const { status, text } = await ask(["PUT", "node-templates/new", { labels: { a: "b" }, dryRun: true }]);
  expect([status, text]).toEqual([400, expect.stringContaining("dryRun")]);
});
