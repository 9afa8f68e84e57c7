// Features: backups, clusters, devices, pins
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BackupList, BackupView, ReplacementResult, RestoreStatus } from "@pi-controller/backups";
import type { ClusterChange, ClusterView } from "@pi-controller/clusters";
import { KubeClient, parseKubeconfig } from "@pi-controller/kube";
import type { OperationView } from "@pi-controller/operations";
import { clearStopOfAll, type GpioPage, type GpioView, stopAllPins } from "@pi-controller/pins/contract";
import type { UserView } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import {
  type ApiRequest,
  bearer,
  becomesMember,
  type MeshAccess,
  setupCodeIn,
} from "../../scripts/mesh-setup.ts";
import { startK3sMirror } from "../k3s/mirror.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import { addUser, json, logIn, makeJoinToken, nodeOf, type Person } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { endOf } from "../support/operation-end.ts";
import { Cleanup, joinByToken, PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { encodingsOf } from "../support/secrets.ts";
import { sendWith } from "../support/signed-kinds.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
let access: MeshAccess;
let bob: Person;
let kit: string;
/** All that is left of the mesh and its cluster, apart from the kit. */
let copy: string;
let clusterCopy: Buffer<ArrayBuffer>;
let mirror: Awaited<ReturnType<typeof startK3sMirror>>;

async function textOf(peer: PeerProcess, path: string, request: ApiRequest = {}): Promise<string> {
  const answer = await fetch(peer.url + path, {
    ...request,
    headers: { ...bearer(peer.access), ...request.headers },
  });
  const text = await answer.text();
  if (!answer.ok) throw new Error(text);
  return text;
}

async function listOf(peer: PeerProcess): Promise<BackupList> {
  return (await peer.request("/api/v2/backups")).body as BackupList;
}

/** The API of a cluster, as `kubectl` gets to it. */
async function kubeOf(peer: PeerProcess, cluster: string): Promise<KubeClient> {
  return new KubeClient(await parseKubeconfig(await textOf(peer, `/api/v2/clusters/${cluster}/kubeconfig`)));
}

async function endOfOperation(peer: PeerProcess, { operation }: ClusterChange): Promise<OperationView> {
  const read = async () => (await peer.request(`/api/v2/operations/${operation.id}`)).body as OperationView;
  return endOf(read, PATIENCE_MS);
}

function filesUnder(directory: string): Buffer[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name, parentPath }) => readFileSync(join(parentPath, name)));
}

async function startUnclaimed(name: string, flags: readonly string[] = []): Promise<PeerProcess> {
  const dataDirectory = join(cleanup.temporaryDirectory(), name);
  prepareForStandIn(dataDirectory);
  return cleanup.peer(await PeerProcess.start({ name, dataDirectory, flags: ["--no-mdns", ...flags] }));
}

beforeAll(async () => {
  mirror = await startK3sMirror(cleanup.temporaryDirectory(), ["v1.37.2+k3s1"]);
  cleanup.add(() => mirror.stop());
  const peers = await startMesh(cleanup, 2, { flags: mirror.flags });
  const [first, second] = peers;
  access = first.access;
  for (const { dataDirectory } of peers) prepareForStandIn(dataDirectory);
  const begun = await first.send("POST", "/api/v2/clusters", {
    id: "lab",
    nodes: [{ node: await nodeOf(first) }],
  });
  bob = await addUser(first, "bob", ["operator"]);
  await first.send("PUT", "/api/v2/pin-quotas/default", { pins: 5 });
  await second.send("PUT", "/api/v2/flags/holiday", { value: true });
  await second.send("PATCH", `/api/v2/nodes/${await nodeOf(second)}`, {
    displayName: "Küche oben",
    labels: { room: "Küche" },
  });
  for (const [peer, resource] of [
    [first, "GPIO17"],
    [second, "GPIO27"],
  ] as const) {
    const request = {
      node: await nodeOf(peer),
      resource,
      mode: { kind: "output" },
      ttlMs: null,
      name: `pump-${peer.name}`,
    };
    expect(await peer.send("POST", "/api/v2/pins", request)).toMatchObject({ status: 201 });
  }
  const soil = {
    name: "soil",
    node: await nodeOf(second),
    kind: "sensor",
    chip: "ds18b20",
    serial: "28-0316a279b1ff",
  };
  expect(await second.send("POST", "/api/v2/devices", soil)).toMatchObject({ status: 201 });
  expect(await endOfOperation(first, begun.body as ClusterChange)).toMatchObject({ state: "done" });
  const recipe = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "recipe" },
    data: { salt: "a lot" },
  };
  await (await kubeOf(first, "lab")).create("/api/v1/namespaces/default/configmaps", recipe);

  expect((await listOf(second)).kitStatus.task).toBe("create");
  kit = await textOf(first, "/api/v2/backup-kit", json("POST", { password: access.password }));
  await waitFor("the other node knows the kit", async () => (await listOf(second)).kit);
  const made = await second.send("POST", "/api/v2/backups", {});
  expect(made).toMatchObject({ status: 201, body: { by: "admin", trial: { state: "running" } } });
  const { id } = made.body as BackupView;
  await waitFor("the backup was tried", async () =>
    (await listOf(first)).items.some((item) => item.id === id && item.trial.state !== "running"),
  );
  expect(await listOf(first)).toMatchObject({
    items: [{ id, trial: { state: "passed", problem: null } }],
    problem: null,
  });
  // It is also copied to a folder, by a node that got the file from the other one.
  const usb = join(cleanup.temporaryDirectory(), "usb");
  const places = `/api/v2/nodes/${await nodeOf(first)}/backup-targets`;
  expect(await second.send("POST", places, { kind: "folder", place: usb })).toMatchObject({ status: 200 });
  await waitFor("the backup is copied", async () => (await listOf(second)).targets[0]?.copies === 1);
  const clusterFile = join(usb, `pi-controller-${id}-lab.age`);
  await waitFor("so is what is in the cluster", async () => existsSync(clusterFile));
  clusterCopy = readFileSync(clusterFile);
  await vi.waitFor(
    async () =>
      expect((await listOf(second)).clusters).toMatchObject([
        { backup: id, cluster: "lab", trial: { state: "passed" }, isOfPresentKit: true },
      ]),
    PATIENCE_MS,
  );
  const [saved] = (await listOf(first)).clusters;
  for (const { url } of peers) {
    const download = await fetch(`${url}/api/v2/cluster-backups/${saved?.id}/file`, {
      headers: bearer(first.access),
    });
    expect(download.headers.get("content-disposition")).toContain(`pi-controller-${id}-lab.age`);
    expect(clusterCopy.equals(Buffer.from(await download.arrayBuffer()))).toBe(true);
  }
  copy = readFileSync(join(usb, `pi-controller-${id}.age`), "utf8");
  expect(copy).toBe(await textOf(first, `/api/v2/backups/${id}/file`));
  await putQuotaBack(second, id);
  await putBobBack(first, id);
  // Else the next one would be due at once.
  await second.send("PUT", "/api/v2/backup-schedule", { everyHours: null, keep: 14 });
  expect(await second.request(`/api/v2/backups/${id}`, { method: "DELETE" })).toMatchObject({ status: 204 });
  const isGone = async () => {
    const lists = await Promise.all(peers.map(listOf));
    const isListed = lists.some(({ clusters, items }) => clusters.length + items.length > 0);
    return !isListed && readdirSync(usb).length === 0;
  };
  await waitFor("the backup is deleted everywhere", isGone);
  const isBackup = (file: Buffer) => file.includes(copy.slice(0, 200)) || file.equals(clusterCopy);
  for (const { dataDirectory } of peers) {
    const files = join(dataDirectory, "files");
    await waitFor("no node has it", async () => !filesUnder(files).some(isBackup));
  }
  // Neither the kit's key nor anything that it is derived from remains on a disk, in a log or in a response.
  const key = /AGE-SECRET-KEY-1\w+/.exec(kit)?.[0] ?? "";
  expect(key).toHaveLength(74);
  for (const peer of peers) {
    // A running peer may delete a file while it is being read.
    await peer.kill("SIGKILL");
    const traces = Buffer.concat([Buffer.from(peer.log), ...filesUnder(peer.dataDirectory)]);
    expect(encodingsOf(key).some((form) => traces.includes(form))).toBe(false);
  }
});
afterAll(() => cleanup.run());

describe("a lost mesh with only a backup and the emergency kit left", () => {
  it("is restored on new machines with its users, quotas, pins and clusters", async () => {
    const fresh = await startUnclaimed("new-a", mirror.flags);
    const code = await setupCodeIn(fresh.dataDirectory);
    const request = { code, backup: copy, key: kit, userName: "admin", replaces: "pi-a" };
    const restore = (more: object) => fresh.send("POST", "/api/v2/setup/restore", { ...request, ...more });
    const fieldOf = (field: string) => ({ status: 400, body: { fields: [{ field }] } });
    expect(await restore({ password: "wrong" })).toMatchObject(fieldOf("password"));
    expect(await restore({ password: access.password, userName: "bob" })).toMatchObject(fieldOf("userName"));
    expect(await restore({ password: access.password, replaces: "pi-x" })).toMatchObject(fieldOf("replaces"));
    expect(await restore({ password: access.password, backup: copy.slice(0, 900) })).toMatchObject(
      fieldOf("backup"),
    );
    expect(await restore({ password: access.password, code: "ZZZZZ-ZZZZZ-ZZZZZ-ZZZZZ" })).toMatchObject(
      fieldOf("code"),
    );
    expect(await restore({ password: access.password })).toMatchObject({ status: 201 });
    await becomesMember((path, init) => fresh.request(path, init));
    // The same API token and passwords as before.
    fresh.useAccess(access);
    await waitFor("all is taken over", async () => (await listOf(fresh)).restoredFrom !== null);
    expect(await endOfRestore(fresh)).toMatchObject({ state: "waiting" });
    expect((await fresh.request("/api/v2/api-tokens?all=true")).body).not.toMatchObject({
      items: expect.arrayContaining([
        expect.objectContaining({ name: "Restore from a backup", state: "valid" }),
      ]),
    });
    await logIn(fresh, bob);
    expect(await fresh.nodes()).toMatchObject([{ name: "pi-a" }]);
    const { items } = (await fresh.request("/api/v2/pins")).body as GpioPage;
    expect(items).toMatchObject([
      { resource: "GPIO17", name: "pump-pi-a", state: "granted", holder: { userName: "admin" } },
    ]);
    expect((await fresh.request("/api/v2/pin-quotas")).body).toMatchObject({
      items: [{ namespace: "default", pins: 5 }],
    });
    const clusters = (await fresh.request("/api/v2/clusters")).body as { items: ClusterView[] };
    expect(clusters.items).toMatchObject([{ id: "lab", nodes: [] }]);
    await restoreLab(fresh);
    expect((await fresh.request("/api/v2/flags/holiday")).body).toMatchObject({ value: true });
    expect((await listOf(fresh)).lostNodes).toMatchObject([
      { name: "pi-b", displayName: "Küche oben", reservations: 1 },
    ]);

    // The next machine follows the quotas, too, and takes the other one's place.
    const { token } = await makeJoinToken(fresh);
    const next = await startWithToken("new-b", token);
    await joinByToken(fresh, next);
    next.useAccess(access);
    const node = await nodeOf(next);
    await waitFor("it is in the roster", async () => (await fresh.stateOf("new-b")) === "alive");
    await waitFor("it has heard of the lost node", async () => (await listOf(next)).lostNodes.length === 1);
    const replaced = await fresh.send("POST", "/api/v2/lost-nodes/pi-b/replace", { node });
    expect(replaced).toMatchObject({
      status: 200,
      body: { reservations: 1, problems: [] } satisfies ReplacementResult,
    });
    await waitFor("it has heard of the replacement", async () => (await listOf(next)).lostNodes.length === 0);
    await expect
      .poll(async () => (await next.nodes()).find(({ id }) => id === node))
      .toMatchObject({
        name: "pi-b",
        displayName: "Küche oben",
      });
    const pins = (await next.request(`/api/v2/pins?node=${node}`)).body as { items: GpioView[] };
    expect(pins.items).toMatchObject([{ resource: "GPIO27", name: "pump-pi-b" }]);
    expect((await next.request("/api/v2/pin-quotas")).body).toMatchObject({ items: [{ pins: 5 }] });
    expect((await next.request("/api/v2/devices")).body).toMatchObject({ items: [{ name: "soil", node }] });
    expect(await endOfRestore(fresh)).toMatchObject({ state: "done", remaining: [] });
  });

  it("can be restored again, with a new password for an admin who forgot theirs", async () => {
    const fresh = await startUnclaimed("pi-a");
    const code = await setupCodeIn(fresh.dataDirectory);
    const password = "a-password-that-is-new";
    const request = {
      code,
      backup: copy,
      key: kit,
      userName: "admin",
      newPassword: password,
    };
    expect(await fresh.send("POST", "/api/v2/setup/restore", request)).toMatchObject({ status: 201 });
    await becomesMember((path, init) => fresh.request(path, init));
    const headers = await logIn(fresh, { userName: "admin", password });
    const { items } = (await fresh.request("/api/v2/users", { headers })).body as { items: UserView[] };
    expect(items.map(({ name }) => name)).toEqual(["admin", "bob"]);
    expect(items[0]).toMatchObject({ canUnseal: true });
    const isTaken = async () =>
      ((await fresh.request("/api/v2/backups", { headers })).body as BackupList).restoredFrom !== null;
    await waitFor("all is taken over", isTaken);
    // It has the name of a saved node, but nobody has said that it replaces that one.
    expect((await fresh.request("/api/v2/pins", { headers })).body).toMatchObject({ items: [] });
    await fresh.kill("SIGKILL");
    const again = await fresh.again();
    cleanup.peer(again);
    expect(
      ((await again.request("/api/v2/users", { headers })).body as { items: unknown[] }).items,
    ).toHaveLength(2);
  });
});

it("does not start a removed user's suspended rule and job in a restore", {
  timeout: 5 * PATIENCE_MS,
}, async () => {
  const [old] = await startMesh(cleanup, 1);
  const { password } = old.access;
  const sam = await addUser(old, "sam", ["admin"]);
  const asSam = sendWith(old, await logIn(old, sam));
  await old.send("POST", "/api/v2/devices", {
    name: "lamp",
    node: await nodeOf(old),
    kind: "switch",
    gpio: 17,
  });
  await asSam("POST", "rules", {
    name: "by-sam",
    when: { type: "change", device: "lamp", to: "on" },
    actions: [{ type: "set", device: "lamp", value: "off" }],
  });
  const job = { command: ["true"], schedule: { cron: "@yearly" } };
  await asSam("POST", "jobs", { ...job, name: "job-sam", role: "monitor" });
  await asSam("POST", "jobs", { ...job, name: "without-role" });
  // Unlike jobs and rules, a view stays in effect after a theft.
  await asSam("PUT", "views/outlasting", { items: [{ heading: "Hall" }] });
  const asAdmin = sendWith(old, bearer(old.access));
  await asAdmin("POST", `users/${sam.id}/remove`, { password, stolen: true });
  const key = await asAdmin("POST", "backup-kit", { password });
  await asAdmin("PUT", "backup-schedule", { everyHours: null, keep: 5 });
  const { id } = (await asAdmin("POST", "backups", {})) as BackupView;
  const trial = async () => (await listOf(old)).items.find((each) => each.id === id)?.trial;
  await waitFor("the trial has ended", async () => (await trial())?.state !== "running", {
    withinMs: 2 * PATIENCE_MS,
  });
  expect(await trial()).toMatchObject({ state: "passed", problem: null });
  const backup = await asAdmin("GET", `backups/${id}/file`);
  await old.kill("SIGKILL");

  const fresh = await startUnclaimed("new-a");
  const code = await setupCodeIn(fresh.dataDirectory);
  const request = { code, backup, key, userName: "admin", password, replaces: "pi-a" };
  expect(await fresh.send("POST", "/api/v2/setup/restore", request)).toMatchObject({ status: 201 });
  await becomesMember((path, init) => fresh.request(path, init));
  fresh.useAccess(old.access);
  const { remarks, state } = await endOfRestore(fresh);
  expect(state).toBe("done");
  expect(remarks.join("\n")).toMatch(
    /up for review, .*outlasting[^]*job-sam \(jobs\), paused[^]*by-sam \(rules\), disabled/,
  );
  expect((await fresh.request("/api/v2/rules/by-sam")).body).toMatchObject({ enabled: false });
  for (const name of ["job-sam", "without-role"])
    expect((await fresh.request(`/api/v2/jobs/${name}`)).body).toMatchObject({ state: "paused" });
});

it("restores a stopped mesh without starting an output, and continues once the stop is cleared", async () => {
  const [old] = await startMesh(cleanup, 1);
  const { password } = old.access;
  const pin = { node: await nodeOf(old), resource: "GPIO17", mode: { kind: "output" }, ttlMs: null };
  expect(await old.send("POST", "/api/v2/pins", pin)).toMatchObject({ status: 201 });
  await clientOf(old).call(stopAllPins, { reason: "smoke" });
  const kitKey = await textOf(old, "/api/v2/backup-kit", json("POST", { password }));
  const { id } = (await old.send("POST", "/api/v2/backups", {})).body as BackupView;
  const backup = await textOf(old, `/api/v2/backups/${id}/file`);
  await old.kill("SIGKILL");

  const fresh = await startUnclaimed("new-a");
  const code = await setupCodeIn(fresh.dataDirectory);
  const request = { code, backup, key: kitKey, userName: "admin", password, replaces: "pi-a" };
  expect(await fresh.send("POST", "/api/v2/setup/restore", request)).toMatchObject({ status: 201 });
  await becomesMember((path, init) => fresh.request(path, init));
  fresh.useAccess(old.access);
  expect(await endOfRestore(fresh)).toMatchObject({
    state: "incomplete",
    remaining: [{ id: "lost-nodes/pi-a" }],
  });
  expect((await fresh.request("/api/v2/pins")).body).toMatchObject({ items: [] });
  for (const name of ["restore-content", "restore-content.spare"])
    expect(existsSync(join(fresh.dataDirectory, name))).toBe(false);

  await clientOf(fresh).call(clearStopOfAll, {});
  expect(await fresh.send("POST", "/api/v2/restore/continue", { kitKey, password })).toMatchObject({
    status: 202,
  });
  expect(await endOfRestore(fresh)).toMatchObject({ state: "done" });
  expect((await fresh.request("/api/v2/pins")).body).toMatchObject({ items: [{ resource: "GPIO17" }] });
});

it("keeps the emergency kit valid when the user who made it changes their password", async () => {
  const [peer] = await startMesh(cleanup, 1);
  const { password, userName } = peer.access;
  const newPassword = "another-long-password";
  let login = await logIn(peer, peer.access);
  const ask = (path: string, request: ApiRequest = {}) =>
    fetch(peer.url + path, { ...request, headers: { ...request.headers, ...login } });
  const listed = async () => (await (await ask("/api/v2/backups")).json()) as BackupList;
  expect((await ask("/api/v2/backup-kit", json("POST", { password }))).ok).toBe(true);
  const { kit } = await listed();
  expect(kit).toMatchObject({ createdBy: userName });
  expect((await ask("/api/v2/session/password", json("PUT", { password, newPassword }))).ok).toBe(true);
  login = await logIn(peer, { userName, password: newPassword });
  expect(await listed()).toMatchObject({ kit, problem: null });
});

/** Restores a single item from a backup into a running mesh. */
async function putQuotaBack(peer: PeerProcess, id: string): Promise<void> {
  await peer.send("PUT", "/api/v2/pin-quotas/default", { pins: 9 });
  const restore = async (more: object) =>
    peer.send("POST", `/api/v2/backups/${id}/restore-part`, { part: "settings", kitKey: kit, ...more });
  const quota = async () => (await peer.request("/api/v2/pin-quotas")).body;
  const change = { name: "default", change: "Quota: pins: from 9 to 5" };
  expect(await restore({ names: ["other"] })).toMatchObject({
    status: 400,
    body: { fields: [{ field: "names" }] },
  });
  expect(await restore({ dryRun: true })).toMatchObject({
    body: { changes: [{ ...change, state: "planned" }] },
  });
  expect(await quota()).toMatchObject({ items: [{ pins: 9 }] });
  expect(await restore({})).toMatchObject({ body: { changes: [{ ...change, state: "done" }] } });
  expect(await quota()).toMatchObject({ items: [{ pins: 5 }] });
  expect((await peer.request("/api/v2/audit?limit=50")).body).toMatchObject({
    items: expect.arrayContaining([
      expect.objectContaining({
        action: "pin-quotas.restore-saved",
        target: "default",
        detail: "via restore",
      }),
      expect.objectContaining({ action: "backups.restore-part", target: `${id}/settings` }),
      expect.objectContaining({ action: "backups.restore-part", target: `${id}/settings (dry run)` }),
    ]),
  });
  // No password is required if nothing changes.
  expect(await restore({ part: "users" })).toMatchObject({ status: 200, body: { changes: [] } });
  expect(await restore({ part: "nodes" })).toMatchObject({ status: 200, body: { changes: [] } });
  expect(await restore({ part: "lamps" })).toMatchObject({
    status: 400,
    body: { fields: [{ field: "part" }] },
  });
  const partNames = (await listOf(peer)).parts?.map(({ name }) => name);
  expect(partNames).toEqual(expect.arrayContaining(["users", "settings", "nodes"]));
}

/** Bob gets the role back that somebody has taken away, and is there again after being deleted. */
async function putBobBack(peer: PeerProcess, id: string): Promise<void> {
  const { password } = access;
  const restore = async (more: object) =>
    peer.send("POST", `/api/v2/backups/${id}/restore-part`, { part: "users", kitKey: kit, ...more });
  await peer.send("PATCH", `/api/v2/users/${bob.id}`, { roles: ["monitor"], password });
  const missing = (field: string) => ({ status: 400, body: { fields: [{ field }] } });
  expect(await restore({})).toMatchObject(missing("password"));
  const changes = [{ name: "bob", change: "roles: from monitor to operator", state: "done", problem: null }];
  expect(await restore({ password })).toMatchObject({ status: 200, body: { changes } });
  await peer.send("POST", `/api/v2/users/${bob.id}/remove`, { password });
  expect(await restore({ password })).toMatchObject(missing("newPassword"));
  expect(await restore({ password, newPassword: bob.password })).toMatchObject({
    status: 200,
    body: { changes: [{ name: "bob", state: "done" }] },
  });
  await logIn(peer, bob);
}

/** The cluster's data is restored on a machine that was never part of it. */
async function restoreLab(fresh: PeerProcess): Promise<void> {
  const upload = (body: string | Buffer<ArrayBuffer>) =>
    fetch(`${fresh.url}/api/v2/cluster-backups/lab`, { method: "PUT", body, headers: bearer(fresh.access) });
  expect((await upload("something else")).status).toBe(400);
  expect((await upload(clusterCopy)).status).toBe(201);
  const nodes = [{ node: await nodeOf(fresh) }];
  const restore = (more: object) =>
    fresh.send("POST", "/api/v2/clusters/lab/restore", { nodes, kitKey: kit, ...more });
  expect(await restore({ kitKey: kit.replace(/(AGE-SECRET-KEY-1.{9})./, "$1") })).toMatchObject({
    status: 400,
    body: { fields: [{ field: "kitKey" }] },
  });
  const plan = await restore({ dryRun: true });
  expect(plan).toMatchObject({ status: 202, body: { canStart: true, operation: { state: "planned" } } });
  const begun = await restore({});
  expect(await endOfOperation(fresh, begun.body as ClusterChange)).toMatchObject({ state: "done" });
  const recipe = "/api/v1/namespaces/default/configmaps/recipe";
  const broken = await kubeOf(fresh, "lab");
  expect(await broken.get(recipe)).toMatchObject({ data: { salt: "a lot" } });
  // An existing cluster is replaced by its earlier state.
  await broken.delete(recipe);
  const again = await restore({});
  expect(await endOfOperation(fresh, again.body as ClusterChange)).toMatchObject({ state: "done" });
  const kube = await kubeOf(fresh, "lab");
  expect(await kube.get(recipe)).toMatchObject({ data: { salt: "a lot" } });
  const { items } = await kube.get<{ items: { metadata: { name: string } }[] }>("/api/v1/nodes");
  expect(items.map(({ metadata }) => metadata.name)).toEqual(["pi-a"]);
}

async function startWithToken(name: string, token: string): Promise<PeerProcess> {
  const file = join(cleanup.temporaryDirectory(), "join-token");
  writeFileSync(file, token, { mode: 0o600 });
  return startUnclaimed(name, ["--join-token-file", file]);
}

/** Waits until the restore no longer runs. */
async function endOfRestore(peer: PeerProcess): Promise<RestoreStatus> {
  return waitFor("the restore has ended", async () => {
    const status = (await peer.request("/api/v2/restore")).body as RestoreStatus;
    return status.state === "running" ? undefined : status;
  });
}
