// Features: backups, devices, jobs, rules, ui
import { execFile } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { openBackup, readAgeKey } from "@pi-controller/backups";
import {
  finishRekeying,
  getRekeying,
  listBackups,
  planRekeying,
  type RekeyPlan,
  type RekeyResult,
  startRekeying,
} from "@pi-controller/backups/contract";
import { createClient } from "@pi-controller/client";
import { createDevice, getDevice, setDevice } from "@pi-controller/devices/contract";
import { listJobs, submitJob } from "@pi-controller/jobs/contract";
import { createRule, deleteRule, listRules } from "@pi-controller/rules/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { MeshAccess } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import {
  addUser,
  asStranger,
  bearerOf,
  findPending,
  json,
  logIn,
  makeApiToken,
  makeJoinToken,
  nodeOf,
  type Person,
  statusWith,
} from "../support/acts.ts";
import { expectFits, launchBrowser, logInOn, openLoggedIn } from "../support/browser.ts";
import { DEFAULT_DETECTOR } from "../support/failure-detector.ts";
import { type Login, logInWithCertificate } from "../support/logins.ts";
import { startMesh } from "../support/meshes.ts";
import { installPackedCli } from "../support/packed-cli.ts";
import { allSee, Cleanup, PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const PRINTER_HOST = "127.7.0.1";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** The admin works on the house. The shed has the devices. A thief runs the third node, and knows the admin's password. */
let house: PeerProcess;
let shed: PeerProcess;
let stolen: PeerProcess;
let bob: Person;
let loot: {
  readonly access: MeshAccess;
  readonly session: { readonly cookie: string };
  readonly joinToken: string;
  readonly certificate: Login;
  readonly kit: string;
  readonly root: string;
  readonly nodes: readonly string[];
};
let plan: RekeyPlan;
let result: RekeyResult;

/** As in `pictl` and the page: finishing checks a password, and waits for nodes that are off. */
const PATIENTLY = { timeoutMs: 120_000 };
const NEW_PASSWORD = "nobody has stolen this one";

const textOf = async (peer: PeerProcess, path: string, request: RequestInit = {}) => {
  const headers = { "content-type": "application/json", ...bearerOf(peer.access.apiToken) };
  return (await fetch(peer.url + path, { ...request, headers })).text();
};
const loginStatus = async (peer: PeerProcess, userName: string, password: string) =>
  (await asStranger(peer)("/api/v2/session", json("POST", { userName, password }))).status;
const nodeStates = async () =>
  Object.fromEntries(
    (await clientOf(house).call(getRekeying, {})).nodes.map(({ name, state }) => [name, state]),
  );
const restarted = async (peer: PeerProcess) =>
  cleanup.peer(await peer.again(["--port", new URL(peer.url).port]));

/** Logs the test in to the mesh that the house is in now. */
async function useNewMesh(password: string): Promise<void> {
  const admin = { userName: house.access.userName, password };
  const apiToken = await makeApiToken(house, admin, await logIn(house, admin));
  for (const peer of [house, shed]) peer.useAccess({ ...admin, apiToken });
}

async function expectRuleToWork(): Promise<void> {
  const client = clientOf(shed);
  const notes = async () => (await client.call(listJobs, { name: "note" })).items;
  await expect
    .poll(() => client.call(getDevice, { name: "watering" }))
    .toMatchObject({ state: { status: "ok" } });
  await client.call(setDevice, { name: "watering", value: "on" });
  await expect
    .poll(() => client.call(getDevice, { name: "pump" }))
    .toMatchObject({ state: { values: { on: 1 }, changedBy: { type: "rule", name: "water" } } });
  await expect.poll(notes).toMatchObject([{ kind: "schedule" }, { state: "succeeded" }]);
}

/** Its address differs from the peers', because the roster would merge it with a peer on the same host. */
async function addPrinter(): Promise<void> {
  const server = createServer((socket) => socket.destroy());
  await once(server.listen(0, PRINTER_HOST), "listening");
  cleanup.add(() => void server.close());
  const address = `${PRINTER_HOST}:${(server.address() as AddressInfo).port}`;
  expect((await house.send("POST", "/api/v2/nodes", { name: "printer", address })).status).toBe(201);
}

beforeAll(async () => {
  [house, shed, stolen] = await startMesh(cleanup, 3, { env: DEFAULT_DETECTOR });
  const [client, node] = [clientOf(shed), await nodeOf(shed)];
  await shed.send("PATCH", `/api/v2/nodes/${node}`, { name: "shed", labels: { room: "garden" } });
  await client.call(createDevice, { name: "watering", node, kind: "switch", gpio: 17 });
  await client.call(createDevice, { name: "pump", node, kind: "switch", gpio: 22 });
  const job = {
    schedule: { cron: "@yearly" },
    paused: true,
    placement: { kind: "nodes" as const, nodes: [node] },
  };
  await client.call(submitJob, { ...job, name: "note", command: ["true"] });
  await client.call(submitJob, { ...job, name: "miner", command: ["mine", "--coins"] });
  await client.call(createRule, {
    name: "water",
    when: { type: "change", device: "watering", to: "on", forSeconds: 0.1 },
    actions: [
      { type: "set", device: "pump", value: "on" },
      { type: "job", job: "note" },
    ],
  });
  await client.call(submitJob, { ...job, name: "upload", command: ["true"], secrets: { API_KEY: "stolen" } });
  // Restoring this takes the admin's password.
  const window = { days: ["sun"], at: "03:00", password: house.access.password };
  expect((await house.send("PUT", "/api/v2/debian-updates/window", window)).status).toBe(200);
  await addPrinter();
  bob = await addUser(house, "bob", ["operator"]);
  const eve = await addUser(house, "eve", ["admin"]);
  const { access } = house;
  loot = {
    access,
    session: await logIn(house, access),
    joinToken: (await makeJoinToken(house)).token,
    certificate: await logInWithCertificate(house, eve.id),
    kit: await textOf(house, "/api/v2/backup-kit", json("POST", { password: access.password })),
    root: await textOf(house, "/root.pem"),
    nodes: await Promise.all([house, shed, stolen].map(nodeOf)),
  };
  await house.send("POST", "/api/v2/backup-kit/confirm", { kitKey: loot.kit, password: access.password });
  await waitFor(
    "the house knows the rule",
    async () => (await clientOf(house).call(listRules, {})).items.length > 0,
  );
});

describe("before the keys are replaced", () => {
  it("shows no plan to a user who is not an admin", async () => {
    const bearer = await makeApiToken(house, bob, await logIn(house, bob));
    const planning = createClient({ baseUrl: house.url, credentials: { bearer } }).call(planRekeying, {});
    await expect(planning).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it("lists what a thief may have added", async () => {
    plan = await clientOf(house).call(planRekeying, {});
    expect(plan.nodes.map(({ name }) => name).toSorted()).toEqual(["pi-a", "pi-c", "shed"]);
    expect(Object.fromEntries(plan.items.map(({ detail, id }) => [id, detail]))).toMatchObject({
      "users/eve": expect.stringContaining("admin"),
      "jobs/miner": "mine --coins",
      "devices/pump": "switch on shed",
      "rules/water": "",
    });
    expect(plan.ending.map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(["API token", "join token", "client certificate"]),
    );
  });

  it.each([
    ["a wrong password", () => ({ password: "not the password" }), /password/i],
    ["the old password as the new one", () => ({ newPassword: house.access.password }), /newPassword/],
    ["an item that is not in the plan", () => ({ leaveOut: ["users/eva"] }), /leaveOut/],
    ["leaving out the admin", () => ({ leaveOut: [`users/${house.access.userName}`] }), /leaveOut/],
  ])("refuses %s, and stays in its mesh", async (_, mistake, message) => {
    const request = { plan: plan.id, nodes: [], password: house.access.password, newPassword: NEW_PASSWORD };
    await expect(clientOf(house).call(startRekeying, { ...request, ...mistake() })).rejects.toThrow(message);
    expect(await nodeOf(house)).toBe(loot.nodes[0]);
  });
});

describe("a replacement while a node is off", () => {
  it("survives a kill of the founding node right after its answer", async () => {
    await addUser(house, "mallory", ["admin"]);
    await shed.kill("SIGTERM");
    result = await clientOf(house).call(startRekeying, {
      plan: plan.id,
      nodes: loot.nodes.slice(0, 2),
      leaveOut: ["users/eve", "jobs/miner"],
      password: house.access.password,
      newPassword: NEW_PASSWORD,
    });
    await house.kill("SIGKILL");
    house = await restarted(house);
    await useNewMesh(NEW_PASSWORD);
    await expect.poll(nodeStates).toEqual({ "pi-a": "moved", shed: "waiting", "pi-c": "left-out" });
  });

  it("carries over neither a user who was left out nor one added after the plan", async () => {
    expect((await house.request("/api/v2/users")).body).toMatchObject({
      items: [{ name: "admin" }, { name: "bob" }],
    });
  });

  it("brings a machine that was added by its address back as it was", async () => {
    const printer = { name: "printer", kind: "manual", address: expect.stringContaining(PRINTER_HOST) };
    expect(await house.nodes()).toContainEqual(expect.objectContaining(printer));
    const { lostNodes } = await clientOf(house).call(listBackups, {});
    expect(lostNodes.map(({ name }) => name)).toEqual(["pi-c", "shed"]);
  });

  it("lists what has to wait for the node", async () => {
    const { remaining } = await clientOf(house).call(finishRekeying, { password: NEW_PASSWORD }, PATIENTLY);
    expect(remaining.map(({ id }) => id)).toEqual(expect.arrayContaining(["jobs/note", "rules/water"]));
  });

  it("takes the node in when it returns, with a new key and its name and labels", async () => {
    shed = await restarted(shed);
    await expect.poll(nodeStates).toMatchObject({ shed: "moved" });
    const nodes = await house.nodes();
    expect(nodes.find(({ name }) => name === "shed")).toMatchObject({ labels: { room: "garden" } });
    expect(nodes.filter(({ id }) => loot.nodes.includes(id))).toEqual([]);
  });

  it("runs the rule and its job again, but neither the job that was left out nor one with a secret", async () => {
    const finish = async () =>
      (await clientOf(house).call(finishRekeying, { password: NEW_PASSWORD }, PATIENTLY)).remaining;
    // The thief knows the secret of that job, so it must not come back.
    await expect
      .poll(finish)
      .toMatchObject([{ id: "jobs/upload", problem: expect.stringContaining("API_KEY") }]);
    await expectRuleToWork();
    expect((await clientOf(house).call(listJobs, { name: "miner" })).items).toEqual([]);
  });

  it("lets another user in with the generated password only", async () => {
    expect(result.passwords).toEqual([{ userName: "bob", password: expect.any(String) }]);
    await logIn(shed, { userName: "bob", password: result.passwords[0]?.password ?? "" });
    expect(await loginStatus(shed, "bob", bob.password)).toBe(401);
  });
});

describe("what the thief has", () => {
  it("includes no password, session or API token that works", async () => {
    for (const peer of [house, shed]) {
      expect(await loginStatus(peer, loot.access.userName, loot.access.password)).toBe(401);
      expect(await statusWith(peer, loot.session)).toBe(401);
      expect(await statusWith(peer, bearerOf(loot.access.apiToken))).toBe(401);
    }
  });

  it("includes no root that the nodes' certificates come from", async () => {
    expect(await textOf(shed, "/root.pem")).toBe(result.rootCertificate);
    const [before, after] = [loot.root, result.rootCertificate].map(
      (pem) => new X509Certificate(pem).publicKey,
    );
    expect(after?.equals(before ?? expect.unreachable())).toBe(false);
    await expect(loot.certificate.ask("/api/v2/mesh")).rejects.toThrow(/certificate/);
    expect((await house.request("/api/v2/client-certificates")).body).toMatchObject({ items: [] });
  });

  it("includes no join token that admits a node", async () => {
    const dataDirectory = cleanup.temporaryDirectory();
    writeFileSync(join(dataDirectory, "join-token"), loot.joinToken, { mode: 0o600 });
    const pending = cleanup.peer(
      await PeerProcess.start({ name: "spy", dataDirectory, flags: ["--no-mdns"] }),
    );
    await findPending(house, pending);
    await expect
      .poll(async () => (await house.request("/api/v2/pending-nodes")).body)
      .toMatchObject({ items: [{ problem: "Its join token is unknown in this mesh" }] });
    await pending.kill("SIGKILL");
  });

  it("includes no kit that opens the new mesh's backup", async () => {
    const [backup] = (await clientOf(house).call(listBackups, {})).items;
    const file = await textOf(house, `/api/v2/backups/${backup?.id}/file`);
    const confirm = async (kitKey: string) =>
      (await house.send("POST", "/api/v2/backup-kit/confirm", { kitKey, password: house.access.password }))
        .status;
    expect([await confirm(loot.kit), await confirm(result.kit)]).toEqual([400, 200]);
    await expect(openBackup(file, await readAgeKey(loot.kit))).rejects.toThrow(/key/);
    expect((await openBackup(file, await readAgeKey(result.kit))).about.summary.users).toEqual([
      "admin",
      "bob",
    ]);
  });

  it("is a card that stays alone in the old mesh", async () => {
    await stolen.kill("SIGTERM");
    stolen = cleanup.peer(await stolen.again(["--join", house.meshAddress]));
    const question = `node=${loot.nodes[2]}&signature=${"A".repeat(86)}`;
    const ask = async () => (await asStranger(house)(`/api/v2/enrolment/revocation?${question}`)).body;
    await expect.poll(ask).toEqual({ envelopes: [] });
    expect((await stolen.mesh()).connections).toEqual([]);
    expect((await house.nodes()).map(({ name }) => name).toSorted()).toEqual(["pi-a", "printer", "shed"]);
    await stolen.kill("SIGKILL");
  });
});

it("pictl replaces the keys of running nodes in one command", async () => {
  const directory = cleanup.temporaryDirectory();
  const program = await installPackedCli(directory);
  const password = "the third password so far";
  const passwords = { PICTL_PASSWORD: NEW_PASSWORD, PICTL_NEW_PASSWORD: password };
  const env = { ...process.env, ...passwords, PICTL_CONFIG: join(directory, "config.json") };
  const pictl = (...args: string[]) => promisify(execFile)(program, args, { env });
  const url = house.url.replace("http:", "https:");
  await pictl("login", url, "--user", "admin", "--fingerprint", result.rootFingerprint);

  const { stderr, stdout } = await pictl("security", "keys", "replace", "--nodes", "shed");

  expect(stdout).toMatch(/AGE-SECRET-KEY-1[^]*bob +[\w-]{23}/);
  expect(stderr).toMatch(/shed +moved/);
  expect(stderr).not.toContain("NOT RESTORED YET");
  await useNewMesh(password);
  await allSee([house, shed], ["pi-a", "shed"], "alive");
  await expectRuleToWork();
});

it("does not bring back a rule that was deleted after it had been restored", async () => {
  const client = clientOf(house);
  await client.call(deleteRule, { name: "water" });
  await client.call(finishRekeying, { password: house.access.password }, PATIENTLY);
  await expect.poll(async () => (await client.call(listRules, {})).items).toEqual([]);
});

describe.skipIf(skipWithout(capabilities.browser))("the page", () => {
  it("keeps the new secrets on the screen while its node restarts, and then restores the job", async () => {
    const { access } = house;
    const formerNode = await nodeOf(house);
    const { page } = await openLoggedIn(cleanup, await launchBrowser(cleanup), house.url, access);
    const press = (name: string | RegExp) => page.getByRole("button", { name, exact: true }).click();
    await page.getByRole("link", { name: /^Finish/ }).click();
    await press("Dismiss this list");
    await press("Dismiss");
    await press("Show the plan");
    await page.getByRole("checkbox", { name: /^shed/ }).check();
    await page.getByLabel("Your password", { exact: true }).fill(access.password);
    await page.getByLabel("Your new password", { exact: true }).fill(NEW_PASSWORD);
    await expectFits(page, "key-replacement-plan");
    await press("Replace keys on 2 of 2 nodes");

    const isBack = () =>
      nodeOf(house).then(
        (node) => node !== formerNode,
        () => false,
      );
    await waitFor("the house is in the new mesh", isBack);
    await page
      .getByRole("textbox", { name: "User name", includeHidden: true })
      .waitFor({ state: "attached" });
    expect(await page.getByRole("dialog").textContent()).toContain("AGE-SECRET-KEY-1");
    await expectFits(page, "key-replacement-result");
    await Promise.all([page.waitForEvent("load"), press("Continue to log in")]);
    await logInOn(page, { ...access, password: NEW_PASSWORD });
    await page.getByRole("row", { name: "shed Has moved." }).waitFor();
    await expectFits(page, "key-replacement-progress");
    await press("Restore these");
    await page.getByLabel("Your password", { exact: true }).fill(NEW_PASSWORD);
    await press("Restore");
    await page.getByText("Everything is restored.").waitFor();
  });
});
