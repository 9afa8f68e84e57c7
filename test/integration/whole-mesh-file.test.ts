// The home file of a mesh that has one of every kind. Each test continues from the one before.
// Features: all
import { join } from "node:path";
import { removeRole, updateUser } from "@pi-controller/access/contract";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { kinds } from "@pi-controller/client/kinds";
import { fileProcedures } from "@pi-controller/procedures/resource-file";
import { afterAll, beforeAll, expect, it } from "vitest";
import { sectionKeyOf } from "../../packages/cli/src/home/declared.ts";
import { run } from "../../packages/cli/src/run.ts";
import { allCommands } from "../../packages/cli/src/tree/tree.ts";
import { Cleanup } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { makePlainKinds } from "../support/plain-kinds.ts";
import { type Scene, signedKinds } from "../support/signed-kinds.ts";
import { startScene } from "../support/signed-scene.ts";
import { PATIENCE_MS } from "../support/wait.ts";

/** These records are no resources, and making them takes a node down. */
const NO_RESOURCES = /-(change|removal)$|^(former-node|machine-decision)$/;
const SECRET = "secret-of-the-broker";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let scene: Scene;
let exported: string;

beforeAll(async () => {
  ({ scene } = await startScene(cleanup));
  const { author, homeId, send } = scene;
  for (const [kind, { make }] of Object.entries(signedKinds))
    if (!NO_RESOURCES.test(kind)) await make?.(scene);
  await send("POST", `nodes/${homeId}/backup-targets`, {
    kind: "folder",
    place: cleanup.temporaryDirectory(),
  });
  await makePlainKinds(send);
  await send("PATCH", "pin-policy", { onUnderVoltage: "stop" });
  await send("PATCH", "mqtt", { userName: "pis", brokerPassword: SECRET, skipTest: true });
  await send("PUT", "roles/family", {
    rules: [{ verbs: ["get"], resources: ["devices"] }],
    password: author.password,
  });
  await send("POST", "flags/holiday/overrides", { node: homeId, value: false });
  await send("POST", "api-tokens", {
    name: "deploy",
    expiresInDays: 30,
    scope: [{ verbs: ["get"], resources: ["devices"] }],
    password: author.password,
  });
  exported = (await pictl(["export"])).printed;
}, 10 * PATIENCE_MS);

/** Runs without a terminal, so it fails if it needs a password that `env` lacks. */
async function pictl(args: readonly string[], input = "", env: NodeJS.ProcessEnv = {}) {
  const { access, url } = scene.home;
  const { notes, printed, terminal } = testTerminal({
    isInteractive: false,
    readInput: async () => Buffer.from(input),
  });
  const login = { PICTL_URL: url, PICTL_TOKEN: access.apiToken };
  const config = join(cleanup.temporaryDirectory(), "config.json");
  const code = await run(args, { terminal, env: { ...login, PICTL_CONFIG: config, ...env } });
  return { code, printed: printed.join(""), notes: notes.join("") };
}

const apply = (text: string, env?: NodeJS.ProcessEnv) =>
  pictl(["apply", "-f", "-", "--prune", "--yes"], text, env);

const withPassword = (env: NodeJS.ProcessEnv = {}) => ({
  ...env,
  PICTL_PASSWORD: scene.home.access.password,
});

it("has a section for every kind, and for users, roles and tokens", () => {
  // Node templates keep the name under which their section was released.
  const sections = kinds.map((kind) => (kind.kind === "node-templates" ? "templates" : sectionKeyOf(kind)));
  const keys = [...sections, "users", "roles", "apiTokens"];
  expect(keys.filter((key) => !new RegExp(`^${key}:`, "m").test(exported))).toEqual([]);
});

it("has neither secrets nor ids of nodes", () => {
  expect(exported).not.toMatch(new RegExp(`${SECRET}|secretDigest|keyHash|${scene.sinkPort}/home|12D3KooW`));
});

it("changes nothing, and needs no password", async () => {
  expect(await apply(exported)).toMatchObject({
    printed: "Nothing to change.\n",
    notes: expect.not.stringContaining("A file cannot"),
  });
});

it("has only items that a node would store as they are", async () => {
  const client = clientOf(scene.home);
  for (const kind of kinds) {
    const { list, preview } = fileProcedures(kind);
    for (const { item, revision } of preview ? (await client.call(list, {})).items : []) {
      const key = Object.fromEntries(kind.key.map((field) => [field, item[field]]));
      const tried = preview && (await client.call(preview, { ...key, item, revision }).catch(String));
      expect.soft(tried, kind.kind).toEqual({ item, losesSecret: false });
    }
  }
});

it.each([
  /^backupTargets:\n.*\n +node: pi-.\n +place: /m,
  /^ {4}name: deploy\n {4}scope:/m,
  /^backupPolicies:\n {2}- id: hello\n {4}keep: 3/m,
])("has the fields %s", (fields) => {
  expect(exported).toMatch(fields);
});

it("has a history of every item, which a command prints", async () => {
  const client = clientOf(scene.home);
  for (const kind of kinds) {
    const [first] = (await client.call(fileProcedures(kind).list, {})).items;
    const key = kind.key.map((field) => String(first?.item[field]));
    const [history, undo] = (["history", "undo"] as const).map((verb) =>
      allCommands.find(
        ({ procedure }) => procedure === (kind.procedures[verb]?.name ?? `${kind.kind}.${verb}`),
      ),
    );
    expect.soft(undo, kind.kind).toBeDefined();
    expect
      .soft(await pictl([...String(history?.name).split(" "), ...key]), kind.kind)
      .toMatchObject({ code: 0 });
  }
});

it("keeps the secret of an item that it changes", async () => {
  const changed = await apply(exported.replace(/(^alertChannels:.*?)paused: true/ms, "$1paused: false"));
  expect(changed.printed).toBe("update alert channel phone\n  paused: true -> false\n");
  const history = await scene.send("GET", "alert-channels/phone/history");
  const [now, before] = (history as { items: { spec: object }[] }).items;
  expect(now?.spec).toEqual({ ...before?.spec, paused: false });
});

it("leaves no change in the audit log after a dry run", async () => {
  const planned = await pictl(["apply", "-f", "-", "--dry-run"], "flags: [{ name: tried, value: 1 }]");
  expect(planned.printed).toBe("create flag tried\n");
  await pictl(["apply", "-f", "-"], "flags: [{ name: saved, value: 1 }]");
  const audited = async () => (await pictl(["security", "audit", "list", "-o", "json"])).printed;
  await expect.poll(audited).toContain("saved");
  expect(await audited()).not.toContain("tried");
  await scene.send("DELETE", "flags/saved");
});

it("creates a channel only with its destination", async () => {
  const create = (env?: NodeJS.ProcessEnv) =>
    pictl(["apply", "-f", "-"], "alertChannels: [{ name: night-shift, kind: webhook, paused: true }]", env);
  const variable = "PICTL_SECRET_ALERT_CHANNEL_NIGHT_SHIFT";
  expect(await create()).toMatchObject({ code: 1, notes: expect.stringContaining(variable) });
  const faulty = await create({ [variable]: `{"url": "${SECRET}` });
  expect(faulty).toMatchObject({ code: 2, notes: expect.not.stringContaining(SECRET) });
  expect(await create({ [variable]: `http://127.0.0.1:${scene.sinkPort}/night` })).toMatchObject({
    code: 0,
    printed: `create alert channel night-shift\n  destination: from ${variable}\n`,
  });
  expect(await scene.send("GET", "alert-channels/night-shift")).toMatchObject({ format: "json" });
});

it("erases the broker's password only if it is told to, and the plan says so", async () => {
  const [section = ""] = /^mqtt:\n(?: .*\n)+/m.exec(exported) ?? [];
  const as = (userName: string) => section.replace("userName: pis", `userName: ${userName}`);
  const variable = "PICTL_SECRET_MQTT_CONNECTION";
  expect(await apply(as("one"))).toMatchObject({ code: 2, notes: expect.stringContaining(variable) });
  expect((await apply(as("one"), { [variable]: SECRET })).printed).toContain(
    `brokerPassword: from ${variable}\n`,
  );
  expect((await apply(as("two"), { [variable]: "" })).printed).toContain("brokerPassword: removed\n");
  expect((await apply(as("three"))).code).toBe(0);
});

it("changes roles and users only with the password", async () => {
  const text = `roles: [{ name: guests, rules: [{ verbs: [list], resources: [devices] }] }]
users: [{ name: bob, roles: [admin, guests] }]`;
  expect(await apply(text)).toMatchObject({ code: 2, notes: expect.stringContaining("PICTL_PASSWORD") });
  expect(await apply(text, { PICTL_PASSWORD: scene.home.access.password })).toMatchObject({
    code: 0,
    printed: "delete role family\ncreate role guests\nupdate user bob\n  roles: added guests\n",
  });
  expect((await apply(text)).printed).toBe("Nothing to change.\n");
});

it("takes a role from its users before it prunes it", async () => {
  const applied = await apply("roles: []\nusers: [{ name: bob, roles: [admin] }]", withPassword());
  expect(applied.code).toBe(0);
  const { items } = (await scene.send("GET", "audit")) as { items: { action: string; outcome: string }[] };
  const changes = items.filter(({ action }) => /^(roles|users)\./.test(action)).slice(0, 2);
  expect(changes).toMatchObject([
    { action: removeRole.name, outcome: "allowed" },
    { action: updateUser.name },
  ]);
  expect(items.filter(({ action, outcome }) => action === removeRole.name && outcome !== "allowed")).toEqual(
    [],
  );
});

it("creates a user only with a first password", async () => {
  const text = "users: [{ name: cleo, roles: [operator], disabled: true }]";
  expect(await apply(text, withPassword())).toMatchObject({ code: 1, printed: "" });
  expect((await apply(text, withPassword({ PICTL_SECRET_USER_CLEO: "short" }))).code).toBe(2);
  expect((await apply(text, withPassword({ PICTL_SECRET_USER_CLEO: "a long first password" }))).code).toBe(0);
  expect((await apply(text)).printed).toBe("Nothing to change.\n");
});

it.each([[[]], [["--dry-run"]]])(
  "apply %j fails for a tablet, names the command that pairs one, and prunes none",
  async (flags) => {
    const text = "tablets: [{ name: porch, view: hall }]";
    expect(await pictl(["apply", "-f", "-", "--prune", ...flags], text)).toEqual({
      code: 1,
      printed: "",
      notes:
        "A file cannot create tablet porch. Run: pictl views tablets pair\nThe mesh still differs from the file.\n",
    });
  },
);

it("only notes a token that the mesh no longer has, since tokens expire by themselves", async () => {
  expect(await apply("apiTokens: [{ user: bob, name: expired }]")).toMatchObject({
    code: 0,
    notes: expect.stringContaining("A file cannot create API token bob/expired"),
  });
});

it("fails if a token has another scope than the file says", async () => {
  const token = `{ user: ${scene.author.userName}, name: deploy, scope: [{ verbs: [get], resources: [nodes] }] }`;
  expect(await apply(`apiTokens: [${token}]`)).toMatchObject({
    code: 1,
    notes: expect.stringContaining(`A file cannot update API token ${scene.author.userName}/deploy`),
  });
});

it("changes an app's backup settings, with the checks of their command", async () => {
  expect((await apply("backupPolicies: [{ id: hello, keep: 5 }]")).printed).toContain("keep: 3 -> 5");
  expect((await apply("backupPolicies: [{ id: hello, target: nas }]")).notes).toContain(
    "must be the id of a backup target",
  );
  expect((await apply("backupPolicies: [{ id: nothing }]")).notes).toContain(
    "There is no app called nothing",
  );
});

it("takes a window's labels only if a node has them, or gets them from the file", async () => {
  const [section = ""] = /^debianUpdateWindow:\n(?: .*\n)+/m.exec(exported) ?? [];
  const text = `${section}  labels: room=attic\n`;
  expect(await apply(text, withPassword())).toMatchObject({
    code: 2,
    notes: expect.stringContaining("none has room=attic"),
  });
  const labelled = `${text}nodes: [{ name: pi-a, labels: { room: attic } }]`;
  expect(await apply(labelled, withPassword())).toMatchObject({
    code: 0,
    printed: expect.stringContaining("update node pi-a\n"),
  });
  expect((await apply(labelled)).printed).toBe("Nothing to change.\n");
});

it("keeps a node's display name if the file leaves it out", async () => {
  await apply("nodes: [{ name: pi-a, displayName: Loft, labels: {} }]");
  await apply("nodes: [{ name: pi-a, labels: { room: Guest room } }]");
  expect((await pictl(["export"])).printed).toContain(
    "- name: pi-a\n    displayName: Loft\n    labels:\n      room: Guest room\n",
  );
});

it("labels a registered machine, and exports its labels", async () => {
  await scene.send("POST", "nodes", { address: "127.0.0.1:1", name: "nas" });
  expect(await apply("nodes: [{ name: nas, labels: { room: cellar } }]")).toMatchObject({ code: 0 });
  expect((await pictl(["export"])).printed).toContain("- name: nas\n    labels:\n      room: cellar\n");
});

it("sets the time zone, and refuses an unknown one", async () => {
  expect((await apply("timeZone: CET")).notes).toMatch(/line 1: .*must be an IANA time zone/);
  expect((await apply("time-zone: asia/tokyo")).printed).toContain("-> Asia/Tokyo\n");
  expect((await pictl(["export"])).printed).toMatch(/^timeZone: Asia\/Tokyo\n/);
});

it("changes the time zone together with a window that follows it, and whose label the file gives", async () => {
  const [section = ""] = /^debianUpdateWindow:\n(?: .*\n)+/m.exec((await pictl(["export"])).printed) ?? [];
  expect(section).toContain("room=attic");
  const text = `timeZone: Europe/Paris
${section.replace("room=attic", "room=barn")}nodes: [{ name: pi-a, labels: { room: barn } }]`;
  expect(await apply(text, withPassword())).toMatchObject({ code: 0 });
  expect((await pictl(["export"])).printed).toMatch(
    /^debianUpdateWindow:\n( .*\n)* +timeZone: Europe\/Paris/m,
  );
});

it("sees no change in what a node would store as it is now", async () => {
  const flag = (overrides: string) => `flags: [{ name: holiday, value: 1, overrides: [${overrides}] }]`;
  const saved = await apply(flag('{ node: pi-a, value: 2 }, { labels: "a=1,b=2", value: 3 }'));
  expect(saved.printed).toMatch(/^update flag holiday\n/);
  expect((await apply(flag('{ labels: "b=2,a=1", value: 3 }, { node: pi-a, value: 2 }'))).printed).toBe(
    "Nothing to change.\n",
  );
});

it.each([
  ["{ node: pi-a, value: fast }", "overrides[0].value: must be a number"],
  ["{ value: 2 }", "overrides[0].node: specify either node or labels"],
])("names the line of the override %s, which a node refuses", async (override, problem) => {
  const text = `pinQuotas: []\nflags:\n  - name: holiday\n    value: 1\n    overrides:\n      - ${override}`;
  expect(await apply(text)).toMatchObject({
    code: 2,
    notes: expect.stringContaining(`line 6: flag holiday: ${problem}`),
  });
  expect(await scene.send("GET", "pin-quotas")).toMatchObject({ items: [{ namespace: "garden" }] });
});

it("takes a location in any spelling, and refuses a town", async () => {
  expect((await apply("Location: 52,52 13,41")).printed).toBe("Nothing to change.\n");
  expect((await apply("location: Berlin")).notes).toContain("line 1: location: must be a latitude");
});

it("saves a view that shows a device of the same file", async () => {
  const text =
    "views: [{ name: shed, items: [fan] }]\ndevices: [{ name: fan, node: pi-a, kind: switch, virtual: true }]";
  expect(await pictl(["apply", "-f", "-"], text)).toMatchObject({
    code: 0,
    printed: "create device fan\ncreate view shed\n",
  });
});
