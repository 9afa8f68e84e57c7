// One classroom on real peers. Each test continues from the one before.
// Features: devices, rules, templates
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { meshMethods } from "@pi-controller/client/procedures";
import type { NewJoinToken } from "@pi-controller/schema";
import { afterAll, beforeAll, expect, it } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { findExample } from "../simulation/recipes/examples/find-example.ts";
import { logIn, nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, joinByToken, PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { type Send, sendWith } from "../support/signed-kinds.ts";
import { waitFor } from "../support/wait.ts";

const HOME = `nodes:
  - name: pi-b
    labels: {room: lab}
templates:
  - name: bench
    labels: {room: lab}
    devices:
      - {name: led, kind: switch, gpio: 17, afterRestart: last}
      - {name: fan, kind: dimmer, gpio: 18}
      - {name: wish, kind: switch, virtual: true, afterRestart: last}
      - {name: guard, kind: switch, virtual: true}
    rules:
      - name: follow
        while: {device: wish, is: on}
        keep: [{device: led, value: on}, {device: fan, value: 50%}]
      - name: lock
        while: {device: guard, is: on}
        block: [led]
`;

const cleanup = new Cleanup();
let teacher: PeerProcess;
let pupil: PeerProcess;
let newcomer: PeerProcess;
let api: ReturnType<typeof meshMethods>;
let send: Send;

beforeAll(async () => {
  [teacher, pupil] = await startMesh(cleanup, 2);
  api = meshMethods(clientOf(teacher));
  send = sendWith(teacher, await logIn(teacher, teacher.access));
});
afterAll(() => cleanup.run());

function pictl(...words: string[]): { status: number | null; stdout: string; stderr: string } {
  const env = {
    ...process.env,
    PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
    PICTL_URL: teacher.url,
    PICTL_TOKEN: teacher.access.apiToken,
  };
  const command = [join(bundleDirectory, "pictl.mjs"), ...words];
  const { status, stderr, stdout } = spawnSync(process.execPath, command, { env, encoding: "utf8" });
  return { status, stderr, stdout };
}

function apply(text: string, ...flags: string[]): ReturnType<typeof pictl> {
  const file = join(cleanup.temporaryDirectory(), "home.yaml");
  writeFileSync(file, text);
  return pictl("apply", file, ...flags);
}

async function joinWith(name: string, labels: object): Promise<PeerProcess> {
  const request = { expiresInHours: 1, uses: 1, labels, password: teacher.access.password };
  const { token } = (await send("POST", "join-tokens", request)) as NewJoinToken;
  const dataDirectory = cleanup.temporaryDirectory();
  writeFileSync(join(dataDirectory, "join-token"), token, { mode: 0o600 });
  const peer = cleanup.peer(await PeerProcess.start({ name, dataDirectory, flags: ["--no-mdns"] }));
  await joinByToken(teacher, peer);
  await waitFor("it is up", async () => (await teacher.stateOf(name)) === "alive");
  return peer;
}

const isOn = async (name: string) => (await api.devices.get({ name })).state.values["on"];
const states = async () =>
  (await api.nodeTemplates.get({ name: "bench" })).nodes.map(
    (node) => `${node.name} ${node.problem ?? node.state}`,
  );
const rules = async (prefix: string) =>
  (await api.rules.list({})).items.flatMap(({ name, status }) =>
    name.startsWith(prefix) ? `${name} ${status}` : [],
  );

it("lights the LED of the manual's template while its button is pressed", async () => {
  expect(apply(findExample({ page: "docs/guides/templates.md", contains: "bench" }).text)).toMatchObject({
    status: 0,
  });
  await expect.poll(() => isOn("pi-b-led")).toBe(0);
  // With the other polarity, an idle button counts as pressed.
  await api.devices.update({ name: "pi-b-button", activeLow: false, pull: "up" });
  await expect.poll(() => isOn("pi-b-led")).toBe(1);
  expect(apply("templates: []\n", "--prune", "--yes")).toMatchObject({ status: 0 });
  await expect.poll(async () => (await api.devices.list({})).items).toEqual([]);
});

it("labels a node and gives it its devices and rules from a home file", async () => {
  expect(apply(HOME)).toMatchObject({ status: 0 });
  expect(await states()).toEqual(["pi-b applied"]);
  await api.devices.set({ name: "pi-b-wish", value: "on" });
  await expect.poll(() => isOn("pi-b-led")).toBe(1);
});

it("names a template's nodes in a dry run, and changes nothing", async () => {
  const plan = apply(HOME.replace("gpio: 17", "gpio: 5"), "--dry-run");
  expect(plan.stderr).toContain("Nodes of template bench: pi-b\n");
  const dryRun = pictl("nodes", "templates", "set", "bench", "room=lab", "--prune", "--dry-run");
  expect(dryRun).toMatchObject({ status: 0, stdout: expect.stringContaining("pi-b") });
  expect((await api.nodeTemplates.get({ name: "bench" })).devices[0]).toMatchObject({ gpio: 17 });
});

it("exports the template instead of its instances, and prunes none of them", () => {
  const { stdout } = pictl("export");
  expect(stdout).not.toContain("pi-b-led");
  expect(apply(stdout, "--prune", "--yes")).toEqual({
    status: 0,
    stdout: "Nothing to change.\n",
    stderr: "",
  });
});

it.each([
  [{ devices: [{ name: "led", kind: "switch" }] }, "devices[0].gpio"],
  [{ devices: [{ name: "plug", kind: "switch", mqtt: { tasmota: "plug" } }] }, "devices[0].mqtt.tasmota"],
  [{ rules: [{ name: "r", while: { device: "pi-b-wish", is: "on" }, block: ["pi-b-led"] }] }, "rules[0]"],
  [{ labels: {} }, "labels"],
])("refuses %j, and names the field", async (entries, field) => {
  await expect(
    api.nodeTemplates.set({ name: "wrong", labels: { room: "lab" }, ...entries }),
  ).rejects.toMatchObject({
    code: "INVALID_ARGUMENT",
    details: { fields: [{ field }] },
  });
});

it("refuses an operator a device on MQTT and a rule that runs a job, as outside a template", async () => {
  const { password } = teacher.access;
  await send("POST", "users", { name: "olga", roles: ["operator"], newPassword: password, password });
  const asOperator = sendWith(teacher, await logIn(teacher, { userName: "olga", password }));
  const save = (entries: object) =>
    asOperator("PUT", "node-templates/wrong", { labels: { room: "lab" }, ...entries });
  const plug = { name: "plug", kind: "switch", mqtt: { tasmota: "{node}_plug" } };
  await expect(save({ devices: [plug] })).rejects.toThrow(/403.*the MQTT broker/);
  const bell = { name: "bell", kind: "switch", virtual: true };
  const ring = {
    name: "ring",
    when: { type: "change", device: "bell" },
    actions: [{ type: "job", job: "x" }],
  };
  await expect(save({ devices: [bell], rules: [ring] })).rejects.toThrow(/403.*job-execution/);
});

it("reaches a Pi that joins with the label, whose rules use its own devices", async () => {
  newcomer = await joinWith("pi-n", { room: "lab" });
  await expect.poll(states).toEqual(["pi-b applied", "pi-n applied"]);
  await api.devices.set({ name: "pi-n-guard", value: "on" });
  await expect(api.devices.set({ name: "pi-n-led", value: "on" })).rejects.toThrow(
    "blocked by rule pi-n-lock",
  );
  expect(await isOn("pi-b-led")).toBe(1);
});

it("lists only valid signatures", async () => {
  const { items } = (await send("GET", "signatures")) as { items: { kind: string; problem?: unknown }[] };
  expect(items.map(({ kind, problem }) => [kind, problem ?? null])).toEqual(
    expect.arrayContaining([["node-template", null]]),
  );
  expect(items.filter(({ problem }) => Boolean(problem))).toEqual([]);
});

it("gives a node that was off the change that it has missed", async () => {
  await pupil.kill("SIGKILL");
  await waitFor("it is down", async () => (await teacher.stateOf("pi-b")) === "dead");
  const changed = HOME.replace("gpio: 18}", "gpio: 18, room: Lab}");
  expect(apply(changed)).toMatchObject({ status: 7, stderr: expect.stringContaining("pending on pi-b") });
  pupil = cleanup.peer(await pupil.again(["--join", teacher.meshAddress]));
  await expect.poll(states).toEqual(["pi-b applied", "pi-n applied"]);
  expect((await api.devices.get({ name: "pi-b-fan" })).settings.room).toBe("Lab");
});

it("switches a node's outputs off when its label goes, and keeps its devices and blocks", async () => {
  await api.devices.set({ name: "pi-b-wish", value: "on" });
  await expect.poll(() => isOn("pi-b-led")).toBe(1);
  await api.nodes.update({ id: await nodeOf(pupil), labels: {} });
  await expect.poll(states).toEqual(["pi-n applied"]);
  expect(await rules("pi-b")).toEqual(["pi-b-follow disabled", "pi-b-lock active"]);
  expect(await isOn("pi-b-led")).toBe(0);
  expect((await api.devices.get({ name: "pi-b-led" })).settings.afterRestart).toBeUndefined();
});

it("takes those devices and rules back when the label returns, even after a rename", async () => {
  await api.nodes.update({ id: await nodeOf(pupil), name: "seat", labels: { room: "lab" } });
  await expect.poll(states).toEqual(["pi-n applied", "seat applied"]);
  expect(await rules("pi-b")).toEqual(["pi-b-follow active", "pi-b-lock active"]);
});

it("passes a dead node's instances on to its replacement", async () => {
  const oldNode = await nodeOf(pupil);
  await pupil.kill("SIGKILL");
  await waitFor("it is down", async () => (await teacher.stateOf("seat")) === "dead");
  const newNode = await nodeOf(await joinWith("spare", {}));
  await send("POST", "replacements", { oldNode, newNode, password: teacher.access.password });
  await expect
    .poll(async () => (await api.nodeTemplates.get({ name: "bench" })).nodes[1])
    .toMatchObject({ node: newNode, state: "applied", devices: expect.arrayContaining(["pi-b-led"]) });
  const { steps } = await api.replacements.get({ oldNode });
  expect(steps.filter(({ state }) => state !== "done")).toEqual([]);
  expect(steps.map(({ title }) => title).join()).toContain("pi-b-led");
  expect(await rules("pi-b")).toEqual(["pi-b-follow active", "pi-b-lock active"]);
});

it("says which node cannot apply a template, and goes on once its pin is free", async () => {
  await api.devices.create({ name: "bell", node: await nodeOf(newcomer), kind: "switch", gpio: 22 });
  const saved = pictl(
    "nodes",
    "templates",
    "set",
    "horn",
    "-l",
    "room=lab",
    "--devices",
    "horn,kind=switch,gpio=22",
  );
  expect(saved).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("Template horn on pi-n: pi-n-horn"),
  });
  await api.devices.delete({ name: "bell" });
  await expect
    .poll(async () => (await api.devices.list({})).items.map(({ name }) => name))
    .toContain("pi-n-horn");
});

it("deletes all instances with their templates", async () => {
  expect(apply("templates: []\n", "--prune", "--yes")).toMatchObject({ status: 0 });
  await expect.poll(async () => [(await api.devices.list({})).items, await rules("")]).toEqual([[], []]);
});
