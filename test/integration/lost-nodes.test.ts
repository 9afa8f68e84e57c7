// Features: backups, devices, rules, templates, views
// The tests share one house, and follow its restore from the backup to the last replaced node.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BackupList, BackupView, RestoreStatus } from "@pi-controller/backups";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { run } from "../../packages/cli/src/run.ts";
import { becomesMember, setupCodeIn } from "../../scripts/mesh-setup.ts";
import { bearerOf, makeJoinToken } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { allSee, Cleanup, joinByToken, PeerProcess } from "../support/peer-process.ts";
import { sendWith } from "../support/signed-kinds.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const HOME = `
nodes:
  - { name: pi-b, labels: { room: lab } }
templates:
  - { name: bench, labels: { room: lab }, devices: [{ name: led, kind: switch, gpio: 22 }] }
devices:
  - { name: fan, node: pi-a, kind: switch, gpio: 17 }
  - { name: gap, node: pi-a, kind: sensor, formula: pi-a.temperature - pi-b.temperature }
rules:
  - { name: cooling, when: { device: pi-b, to: offline }, actions: [{ set: fan, value: on }] }
views:
  - { name: hall, items: [pi-a, { chart: [pi-a.temperature, pi-b.temperature] }] }
`;

const cleanup = new Cleanup();
let peer: PeerProcess;
let old: readonly [PeerProcess, ...PeerProcess[]];
let backup: { readonly id: string; readonly key: unknown };

function send(method: "GET" | "POST", path: string, body?: object): Promise<unknown> {
  return sendWith(peer, bearerOf(peer.access.apiToken))(method, path, body);
}

async function pictl(...args: string[]): Promise<{ code: number; notes: string }> {
  const { notes, terminal } = testTerminal({ isInteractive: false });
  const env = {
    PICTL_URL: peer.url,
    PICTL_TOKEN: peer.access.apiToken,
    PICTL_PASSWORD: peer.access.password,
    PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
  };
  return { code: await run(args, { env, terminal }), notes: notes.join("") };
}

function fileWith(text: string): string {
  const file = join(cleanup.temporaryDirectory(), "file.yaml");
  writeFileSync(file, text, { mode: 0o600 });
  return file;
}

async function startNew(name: string, ...flags: string[]): Promise<PeerProcess> {
  const dataDirectory = cleanup.temporaryDirectory();
  return cleanup.peer(await PeerProcess.start({ name, dataDirectory, flags: ["--no-mdns", ...flags] }));
}

function endOfRun(): Promise<RestoreStatus> {
  return waitFor("the restore no longer runs", async () => {
    const status = (await send("GET", "restore")) as RestoreStatus;
    return status.state !== "running" && status;
  });
}

beforeAll(async () => {
  old = await startMesh(cleanup, 2);
  [peer] = old;
  const applied = await pictl("apply", fileWith(HOME));
  expect(applied.code, applied.notes).toBe(0);
  const login = { name: "wall tablet", publicKey: "A".repeat(43), expiresInDays: 1 };
  const { code } = (await send("POST", "terminal-logins", login)) as { code: string };
  await send("POST", "tablets", { name: "kitchen", view: "hall", code });
  const key = await send("POST", "backup-kit", { password: peer.access.password });
  backup = { id: ((await send("POST", "backups", {})) as BackupView).id, key };
});
afterAll(() => cleanup.run());

it("passes the trial of a house that reads its nodes as devices, and names what it could not try", async () => {
  const trial = await waitFor("the trial has ended", async () => {
    const { items } = (await send("GET", "backups")) as BackupList;
    return items.find(({ id, trial }) => id === backup.id && trial.state !== "running")?.trial;
  });
  expect(trial).toMatchObject({
    state: "passed",
    problem:
      "Not tried, for lack of the real machines: devices/gap, rules/cooling, views/hall, tablets/kitchen",
  });
});

it("lets what reads a lost node wait for that node's replacement", async () => {
  const { access } = peer;
  const file = await send("GET", `backups/${backup.id}/file`);
  await Promise.all(old.map((each) => each.kill("SIGKILL")));
  peer = await startNew("raspberrypi");
  const { password, userName } = access;
  const code = await setupCodeIn(peer.dataDirectory);
  const request = { code, backup: file, key: backup.key, userName, password, replaces: "pi-a" };
  await sendWith(peer, {})("POST", "setup/restore", request);
  await becomesMember((path, init) => peer.request(path, init));
  peer.useAccess(access);
  const { remaining, state } = await endOfRun();
  expect(state).toBe("waiting");
  expect(remaining.filter((step) => step.state === "waiting").map(({ id }) => id)).toEqual(
    expect.arrayContaining(["devices/gap", "rules/cooling", "views/hall", "tablets/kitchen"]),
  );
});

it("refuses a machine that has already taken another lost node's place, and changes nothing", async () => {
  expect(await pictl("backups", "replace-node", "pi-b", "pi-a")).toMatchObject({
    notes: expect.stringContaining("pi-a has already taken the place of another lost node"),
  });
  expect(await peer.nodes()).toMatchObject([{ name: "pi-a" }]);
  expect(((await send("GET", "backups")) as BackupList).lostNodes.at(-1)).toMatchObject({ name: "pi-b" });
});

it("brings back what reads a lost node once that is replaced", async () => {
  const next = await startNew("new-b", "--join-token-file", fileWith((await makeJoinToken(peer)).token));
  await joinByToken(peer, next);
  await allSee([peer], ["new-b"], "alive");
  expect(await pictl("backups", "replace-node", "pi-b", "new-b")).toMatchObject({ code: 0 });
  expect(await endOfRun()).toMatchObject({ state: "done", remaining: [] });
  expect(await send("GET", "views/hall")).toMatchObject({
    items: ["pi-a", { chart: ["pi-a.temperature", "pi-b.temperature"] }],
  });
});

it("applies a template to the machine that has taken a lost node's labels", async () => {
  await expect
    .poll(() => send("GET", "node-templates/bench"), { timeout: PATIENCE_MS })
    .toMatchObject({ nodes: [{ name: "pi-b", state: "applied", devices: ["pi-b-led"] }] });
});

it("ends an apply that only changes a node's label once that node has left its template", async () => {
  const labelled = HOME.replace("room: lab", "room: hall");
  const applied = await pictl("apply", fileWith(labelled));
  expect(applied.code, applied.notes).toBe(0);
});

it("tells a script that has only a password that this is not the kit's key", async () => {
  const [restored] = ((await send("GET", "backups")) as BackupList).items;
  expect(await pictl("backups", "restore-part", restored?.id ?? "", "devices", "--dry-run")).toMatchObject({
    code: 2,
    notes: expect.stringContaining("It is not your password"),
  });
});
