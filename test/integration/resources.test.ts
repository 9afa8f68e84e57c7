// Every resource behaves alike. The tests of one resource continue from each other, and so do the resources.
// Features: all
import { type Definition, definitions } from "@pi-controller/client/procedures";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { resources } from "../../packages/edges/http/src/testing/catalog-resources.ts";
import { startK3sMirror } from "../k3s/mirror.ts";
import { addUser, logIn, nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { pacedFetch } from "../support/paced-fetch.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { commands, type Fields, type House, samples, withoutSample } from "../support/resource-samples.ts";
import { sendWith } from "../support/signed-kinds.ts";
import { startSink } from "../support/signed-scene.ts";

const STALE = { "if-match": '"0123456789abcdef"' };

const cleanup = new Cleanup();
let peer: PeerProcess;
let house: House;
let login: Readonly<Record<string, string>>;

beforeAll(async () => {
  const mirror = await startK3sMirror(cleanup.temporaryDirectory(), ["v1.37.2+k3s1"]);
  cleanup.add(() => mirror.stop());
  [peer] = await startMesh(cleanup, 1, { flags: mirror.flags });
  login = await logIn(peer, peer.access);
  house = {
    peer,
    directory: cleanup.temporaryDirectory(),
    node: await nodeOf(peer),
    send: sendWith(peer, login),
    sinkPort: await startSink(cleanup),
  };
});
afterAll(() => cleanup.run());

async function ask(method: string, path: string, body?: object, headers: Record<string, string> = {}) {
  const response = await pacedFetch(peer.url + (path.startsWith("/") ? path : `/api/v2/${path}`), {
    method,
    headers: { ...login, ...(body && { "content-type": "application/json" }), ...headers },
    body: body === undefined ? null : JSON.stringify(body),
  });
  const text = await response.text();
  const etag = response.headers.get("etag") ?? "";
  return { status: response.status, text, etag, body: JSON.parse(text || "{}") as Fields };
}

async function must(...request: Parameters<typeof ask>) {
  const answer = await ask(...request);
  expect(answer.status, answer.text).toBeLessThan(300);
  return answer;
}

/** Leaves out the security events, which record that somebody has saved it. */
async function eventsAbout(path: string): Promise<string[]> {
  return ((await must("GET", "events")).body["items"] as Fields[])
    .filter(({ type }) => !String(type).startsWith("security."))
    .map((event) => JSON.stringify(event))
    .filter((text) => text.includes(`"${path.split("/").at(-1)}"`));
}

const timesIn = (body: Fields) => Object.entries(body).filter(([field]) => field.endsWith("At"));
const definitionOf = (name: string) => definitions.find((each) => each.name === name) as Definition;
const revisionIn = ({ etag }: { readonly etag: string }) => etag.split(".")[0];

it("declares every PUT and PATCH as a resource, or lists it as a command", () => {
  const saves = definitions.filter(({ http }) => ["PUT", "PATCH"].includes(http?.method ?? ""));
  const known = [...resources.map(({ save }) => save), ...Object.keys(commands)];
  expect(saves.map(({ name }) => name).sort()).toEqual(known.sort());
});

it("has a sample of every resource", () => {
  expect([...Object.keys(samples), ...withoutSample].sort()).toEqual(
    resources.map(({ save }) => save).sort(),
  );
});

describe.each(Object.entries(samples))("%s", (name, { make, patch, shows = patch, fields, isFixed }) => {
  const { nested, remove, unsetBy } = resources.find(({ save }) => save === name) ?? {};
  const { http, input } = definitionOf(name);
  let path: string;
  let extras: Fields;
  /** The fields that the sample has set. */
  const read = async () => {
    const answer = await must("GET", path);
    const all = (nested === undefined ? answer.body : answer.body[nested]) as Fields;
    const settings = Object.fromEntries(fields.map((field) => [field, all[field]]));
    return { ...answer, settings, state: { settings, revision: revisionIn(answer) } };
  };

  /** Some removals are a POST, because they take a password. */
  const removing = (from: string, query = "", headers = {}) =>
    definitionOf(remove ?? "").http?.method === "POST"
      ? ask("POST", `${from}/remove${query}`, extras, headers)
      : ask("DELETE", from + query, undefined, headers);

  beforeAll(() => {
    extras = {
      ...("password" in input.shape && { password: peer.access.password }),
      ...("skipTest" in input.shape && { skipTest: true }),
    };
  });

  if (unsetBy !== undefined && remove !== undefined) {
    it("can be saved as it was read while it is not set", async () => {
      const { body, etag } = await must("GET", http?.path ?? "");
      expect((await ask("PUT", http?.path ?? "", body, { "if-match": etag })).status).toBe(204);
    });
  }

  it("stays the same when what was read is saved", async () => {
    path = `/api/v2/${await make(house)}`;
    const before = await read();
    expect(Object.values(before.settings)).not.toContain(undefined);
    const earlier = await eventsAbout(path);
    await must("PUT", path, { ...before.body, ...extras }, { "if-match": before.etag });
    const after = await read();
    expect(after.state).toEqual(before.state);
    expect(timesIn(after.body)).toEqual(timesIn(before.body));
    expect((await eventsAbout(path)).filter((event) => !earlier.includes(event))).toEqual([]);
  });

  it("refuses an unknown field", async () => {
    const { body } = await read();
    for (const [method, sent] of [
      ["PUT", { ...body, colour: "red" }],
      ["PATCH", { colour: "red" }],
    ] as const) {
      const answer = await ask(method, path, { ...sent, ...extras });
      expect([answer.status, answer.text]).toEqual([400, expect.stringContaining("colour")]);
    }
  });

  it("refuses a stale revision", async () => {
    const before = await read();
    const answers = [
      await ask("PUT", path, { ...before.body, ...extras }, STALE),
      await ask("PATCH", path, { ...patch, ...extras }, STALE),
      await ask("PATCH", `${path}?dryRun=true`, { ...patch, ...extras }, STALE),
      ...(remove === undefined ? [] : [await removing(path, "", STALE)]),
    ];
    for (const { text } of answers) expect(text).toMatch(/changed (since you read it|in the meantime)/);
    expect(answers.map(({ status }) => status)).toEqual(answers.map(() => 412));
    expect((await read()).state).toEqual(before.state);
  });

  it("stays the same in a dry run", async () => {
    const before = await read();
    const answers = [
      await ask("PUT", `${path}?dryRun=true`, { ...before.body, ...extras }),
      await ask("PATCH", `${path}?dryRun=true`, { ...patch, ...extras }, { "if-match": before.etag }),
      ...(remove === undefined ? [] : [await removing(path, "?dryRun=true")]),
    ];
    // A procedure that has a dry run of its own answers with a preview.
    const statusOf = (each: string) =>
      "dryRun" in definitionOf(each).input.shape ? expect.toBeOneOf([200, 202]) : 204;
    expect(answers.map(({ status, text }) => (status < 300 ? status : text))).toEqual(
      [name, name, remove ?? []].flat().map(statusOf),
    );
    expect((await read()).state).toEqual(before.state);
  });

  it("keeps the other fields in a PATCH, which gives it a new revision", async () => {
    const before = await read();
    const headers = { "if-match": before.etag, "content-type": "application/merge-patch+json" };
    await must("PATCH", path, { ...patch, ...extras }, headers);
    const after = await read();
    expect(after.settings).toEqual({ ...before.settings, ...shows });
    if (isFixed === undefined) expect(after.state.revision).not.toBe(before.state.revision);
  });

  // A member cannot be removed from the list, and later samples need the cluster.
  if (remove !== undefined && !["nodes.remove", "clusters.delete"].includes(remove)) {
    it("is deleted with its current revision", async () => {
      const { status, text } = await removing(path, "", { "if-match": (await read()).etag });
      expect(status, text).toBeLessThan(300);
    });
  }
});

describe("a device", () => {
  const settings = async () => (await must("GET", "devices/heater")).body["settings"];
  beforeAll(() =>
    must("POST", "devices", {
      name: "heater",
      node: house.node,
      kind: "switch",
      gpio: 23,
      room: "Hall",
      maxOnSeconds: 60,
    }),
  );

  it("takes an edit of the room that it shows at the top", async () => {
    await must("PUT", "devices/heater", { ...(await must("GET", "devices/heater")).body, room: "Shed" });
    expect(await settings()).toMatchObject({ room: "Shed", maxOnSeconds: 60 });
  });

  it("loses a setting that is patched with null", async () => {
    await must("PATCH", "devices/heater", { settings: { maxOnSeconds: null } });
    expect(await settings()).not.toHaveProperty("maxOnSeconds");
  });

  it("loses the settings that a PUT leaves out", async () => {
    await must("PUT", "devices/heater", { kind: "switch", gpio: 23 });
    expect(await settings()).not.toHaveProperty("room");
  });

  it("refuses an edit of the interlock that it shows at the top", async () => {
    const { body } = await must("GET", "devices/heater");
    for (const answer of [
      await ask("PUT", "devices/heater", { ...body, interlock: "motor" }),
      await ask("PATCH", "devices/heater", { interlock: "motor", settings: { maxOnSeconds: 60 } }),
    ])
      expect([answer.status, answer.text]).toEqual([400, expect.stringMatching(/interlock.*in settings/)]);
  });

  it("refuses a PATCH that edits only a read-only field", async () => {
    const answer = await ask("PATCH", "devices/heater", { nodeName: "elsewhere" });
    expect([answer.status, answer.text]).toEqual([400, expect.stringContaining("nodeName")]);
    await must("PATCH", "devices/heater", {
      nodeName: (await must("GET", "devices/heater")).body["nodeName"],
    });
  });

  it.each(["dryrun", "dry_run", "dry-run"])("is not changed by a request with ?%s", async (key) => {
    const answer = await ask("PATCH", `devices/heater?${key}=true`, { room: "Attic" });
    expect([answer.status, answer.text]).toEqual([400, expect.stringContaining(key)]);
    expect(await settings()).not.toHaveProperty("room");
  });

  it("refuses a body with another name", async () => {
    expect((await ask("PUT", "devices/heater", { name: "lamp", kind: "switch", gpio: 23 })).status).toBe(400);
  });

  it("has its wiring checked in a dry run", async () => {
    await must("POST", "devices", { name: "fan", node: house.node, kind: "switch", gpio: 24 });
    expect((await ask("PATCH", "devices/heater?dryRun=true", { gpio: 24 })).text).toContain("fan");
  });

  it("takes only one of two saves with the same revision", async () => {
    const headers = { "if-match": (await must("GET", "devices/heater")).etag };
    const answers = await Promise.all(
      ["A", "B"].map((room) => ask("PATCH", "devices/heater", { room }, headers)),
    );
    expect(answers.map(({ status }) => status).sort((a, b) => a - b)).toEqual([200, 412]);
  });

  it("compares its revision before a command", async () => {
    const { etag } = await must("GET", "devices/heater");
    expect((await ask("POST", "devices/heater/rename", { newName: "stove" }, STALE)).status).toBe(412);
    await must("POST", "devices/heater/rename", { newName: "stove" }, { "if-match": etag });
  });
});

it.each(["PUT", "PATCH"])(
  "saves the settings that a %s adds to an unset one as it was read",
  async (method) => {
    for (const [path, nested, added, options] of [
      ["mqtt", "connection", { url: `mqtt://127.0.0.1:${house.sinkPort}` }, { skipTest: true }],
      ["log-forwarding", "settings", { host: "127.0.0.1", port: house.sinkPort, transport: "tcp" }, {}],
    ] as const) {
      await must(method, path, { ...(await must("GET", path)).body, ...added, ...options });
      expect((await must("GET", path)).body[nested]).toMatchObject(added);
      await must("DELETE", path);
    }
  },
);

describe("a PATCH", () => {
  it("can name the onStale that a rule has by default", async () => {
    const rule = { name: "warn", while: { device: "fan", is: "on" }, alert: { title: "On" } };
    const { onStale } = (await must("POST", "rules", rule)).body;
    expect((await must("PATCH", "rules/warn", { displayName: "Fan" })).body).toHaveProperty("defaultOnStale");
    expect((await must("PATCH", "rules/warn", { onStale })).body).not.toHaveProperty("defaultOnStale");
  });

  it("loses no concurrent edit", async () => {
    await must("PUT", "pin-quotas/lab", { pins: 1 });
    const patches = [{ pwm: 2 }, { i2cDevices: 3 }, { spiDevices: 4 }];
    await Promise.all(patches.map((patch) => must("PATCH", "pin-quotas/lab", patch)));
    expect((await must("GET", "pin-quotas/lab")).body).toMatchObject(Object.assign({ pins: 1 }, ...patches));
  });

  it("runs once for an idempotency key", async () => {
    const headers = { "idempotency-key": "patch-once" };
    const first = await must("PATCH", "pin-quotas/lab", { pins: 5 }, headers);
    await must("PATCH", "pin-quotas/lab", { pins: 6, pwm: null });
    expect((await must("PATCH", "pin-quotas/lab", { pins: 5 }, headers)).body).toEqual(first.body);
    expect((await must("GET", "pin-quotas/lab")).body).toMatchObject({ pins: 6 });
  });

  it("merges labels, unless it is shallow like those of the SDK", async () => {
    const labelsAfter = async (query: string, labels: object) =>
      (await must("PATCH", `nodes/${house.node}${query}`, { labels })).body["labels"];
    expect(await labelsAfter("?shallow=true", { a: "1", b: "2" })).toEqual({ a: "1", b: "2" });
    expect(await labelsAfter("", { a: null, c: "3" })).toEqual({ b: "2", c: "3" });
  });

  it("needs the right to read as well if its procedure replaces", async () => {
    const rules = [
      { verbs: ["create"], resources: ["gpio-quotas"] },
      { verbs: ["update"], resources: ["nodes"] },
    ];
    await must("PUT", "roles/setter", { rules, password: peer.access.password });
    const setter = await logIn(peer, await addUser(peer, "sam", ["setter"]));
    expect((await ask("PATCH", "pin-quotas/lab", {}, setter)).status).toBe(403);
    expect((await ask("PUT", "pin-quotas/lab", { pins: 7 }, setter)).status).toBe(200);
    expect((await ask("PATCH", `nodes/${house.node}`, { displayName: "Den" }, setter)).status).toBe(200);
    expect((await ask("PATCH", "pin-policy?dryRun=true", {}, setter)).status).toBe(403);
  });
});

describe("a running rule", () => {
  const stateOf = async (device: string) => (await must("GET", `devices/${device}`)).body["state"];

  beforeAll(async () => {
    const { node } = house;
    await must("POST", "devices", { name: "air", node, kind: "sensor", source: "api" });
    await must("POST", "devices", { name: "vent", node, kind: "switch", gpio: 25, maxOnSeconds: 600 });
    await must("POST", "devices/air/readings", { value: 35 });
    const keep = [{ device: "vent", value: "on" }];
    await must("POST", "rules", { name: "airing", while: { device: "air", above: 28 }, keep });
    await vi.waitFor(async () => expect(await stateOf("vent")).toMatchObject({ values: { on: 1 } }));
  });

  it.each(["on", "off"])(
    "and its output, set %s by hand, stay as they are when saved as read",
    async (value) => {
      await must("POST", "devices/vent/state", { value });
      const read = async () => [await stateOf("vent"), timesIn((await must("GET", "rules/airing")).body)];
      const before = await read();
      for (const path of ["rules/airing", "devices/vent"])
        await must("PUT", path, (await must("GET", path)).body);
      expect(await read()).toEqual(before);
    },
  );

  it("has lost no input after its sensor was renamed", async () => {
    await must("POST", "devices/air/rename", { newName: "climate" });
    expect((await must("GET", "problems")).text).not.toContain("lost an input");
  });
});

describe("a refusal", () => {
  const keep = [{ device: "fan", value: "on" }];

  it.each<[string, string, Fields]>([
    ["POST", "rules", { name: "new", while: { device: "nope", is: "on" }, keep }],
    ["POST", "rules", { name: "new", while: { device: "fan", is: "on" }, offDelaySeconds: "nope + 1", keep }],
    ["POST", "devices", { name: "new", kind: "thermostat", sensor: "nope", output: "fan", target: 20 }],
    ["POST", "devices", { name: "new", kind: "sensor", formula: "nope + 1" }],
    ["POST", "jobs", { command: ["true"], role: "nope" }],
    ["PUT", "views/new", { items: ["nope"] }],
    ["PATCH", "users/sam", { roles: ["nope"] }],
  ])("of %s %s for an unknown name has that reason", async (method, path, body) => {
    const more = { devices: { node: house.node }, "users/sam": { password: peer.access.password } }[path];
    const answer = await ask(method, path, { ...body, ...more });
    expect([answer.status, answer.body["reason"]], answer.text).toEqual([400, "UNKNOWN_NAME"]);
  });

  it("of a device on another's pin has that reason", async () => {
    const answer = await ask("POST", "devices", { name: "new", node: house.node, kind: "switch", gpio: 24 });
    expect([answer.status, answer.body["reason"]]).toEqual([409, "PIN_RESERVED"]);
  });
});

describe("a change without a revision", () => {
  it("refuses If-Match, but takes *", async () => {
    const path = "restore";
    expect((await ask("DELETE", path, undefined, STALE)).status).toBe(412);
    expect((await ask("DELETE", path, undefined, { "if-match": "*" })).text).not.toContain("If-Match");
  });

  it("refuses If-Match when it adds a node", async () => {
    expect((await ask("POST", "nodes", { address: "127.0.0.1:1" }, STALE)).status).toBe(412);
  });
});

describe("while a node is down", () => {
  let home: PeerProcess;
  const change = (room: string) => ({ room, allowPending: true });

  beforeAll(async () => {
    const [first, shed] = await startMesh(cleanup, 2);
    home = first;
    await home.send("POST", "/api/v2/devices", {
      name: "pump",
      node: await nodeOf(shed),
      kind: "switch",
      gpio: 17,
    });
    const actions = [{ type: "set", device: "pump", value: "on" }];
    const rule = {
      name: "water",
      when: { type: "time", at: "06:00", timeZone: "UTC" },
      enabled: false,
      actions,
    };
    expect((await home.send("POST", "/api/v2/rules", rule)).status).toBe(201);
    expect((await home.send("PATCH", "/api/v2/devices/pump", change("Yard"))).status).toBe(200);
    await shed.kill("SIGTERM");
    await vi.waitFor(async () => expect(await home.stateOf(shed.name)).not.toBe("alive"), {
      timeout: 60_000,
    });
  }, 120_000);

  it("patches a rule of that node only as a pending change", async () => {
    const patch = (body: object) => home.send("PATCH", "/api/v2/rules/water", body);
    expect(await patch({ enabled: true })).toMatchObject({ status: 503, body: { reason: "NODE_DOWN" } });
    expect((await patch({ enabled: true, allowPending: true })).status).toBe(202);
  });

  it("refuses the same changes in a dry run", async () => {
    const statusOf = async (method: string, path: string, body?: object) =>
      (await home.send(method, `/api/v2/${path}?dryRun=true`, body)).status;
    expect(await statusOf("PATCH", "devices/pump", { room: "Shed" })).toBe(503);
    expect(await statusOf("DELETE", "devices/pump")).toBe(503);
    expect(await statusOf("PATCH", "devices/pump", change("Shed"))).toBe(204);
  });

  it("answers 202 for a pending change", async () => {
    expect((await home.request("/api/v2/rules/water?allowPending=true", { method: "DELETE" })).status).toBe(
      202,
    );
    expect((await home.send("PATCH", "/api/v2/devices/pump", change("Shed"))).status).toBe(202);
    expect((await home.request("/api/v2/devices/pump?force=true", { method: "DELETE" })).status).toBe(202);
  });
});
