// The home file of a mesh that has one of every kind. Each test continues from the one before.
// Features: all
import { join } from "node:path";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { kinds } from "@pi-controller/client/kinds";
import { fileProcedures } from "@pi-controller/procedures/resource-file";
import { afterAll, beforeAll, expect, it } from "vitest";
import { sectionKeyOf } from "../../packages/cli/src/home/declared.ts";
import { run } from "../../packages/cli/src/run.ts";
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

it("has a section for every kind, and for users and roles", () => {
  const keys = [...kinds.map(sectionKeyOf), "users", "roles"];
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
    const { list, save } = fileProcedures(kind);
    for (const { item, revision } of save ? (await client.call(list, {})).items : []) {
      const key = Object.fromEntries(kind.key.map((field) => [field, item[field]]));
      const tried = save && (await client.call(save, { ...key, item, revision, dryRun: true }).catch(String));
      expect.soft(tried, kind.kind).toEqual({ item, warnings: [] });
    }
  }
});

it("keeps the secret of an item that it changes", async () => {
  const changed = await apply(exported.replace(/(^alertChannels:.*?)paused: true/ms, "$1paused: false"));
  expect(changed.printed).toBe("update alert channel phone\n  paused: true -> false\n");
  const history = await scene.send("GET", "alert-channels/phone/history");
  const [now, before] = (history as { items: { spec: object }[] }).items;
  expect(now?.spec).toEqual({ ...before?.spec, paused: false });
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

it("apply names the command that pairs a tablet, and never prunes one", async () => {
  expect(await apply("tablets: [{ name: porch, view: hall }]")).toEqual({
    code: 0,
    printed: "Nothing to change.\n",
    notes: "A file cannot create tablet porch. Run: pictl views tablets pair\n",
  });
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
