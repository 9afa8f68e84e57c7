// Features: all
// Builds one of everything, destroys cards, recovers, and compares the answers of every read route.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BackupList, BackupView } from "@pi-controller/backups";
import { afterEach, expect, it } from "vitest";
import { readAgeKey } from "../../packages/features/backups/src/format/age.ts";
import { openBackup } from "../../packages/features/backups/src/format/backup-file.ts";
import { partsOf } from "../../packages/features/backups/src/format/mesh-content.ts";
import { becomesMember, setupCodeIn } from "../../scripts/mesh-setup.ts";
import { bearerOf, makeJoinToken, nodeOf } from "../support/acts.ts";
import { isAllowed, isRead } from "../support/dead-card/allowed.ts";
import { type Answers, differences, readAnswers } from "../support/dead-card/answers.ts";
import {
  buildHouse,
  consumptionAt,
  type House,
  JOB_STATE,
  jobStateAt,
  PAST_CONSUMPTION,
  SECRETS,
} from "../support/dead-card/house.ts";
import { EMPTY_PARTS, ONLY_WHOLE } from "../support/dead-card/parts.ts";
import { startMesh } from "../support/meshes.ts";
import { allSee, Cleanup, joinByToken, PeerProcess } from "../support/peer-process.ts";
import { encodingsOf } from "../support/secrets.ts";
import { type Send, sendWith } from "../support/signed-kinds.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const SLOW = { timeout: 5 * PATIENCE_MS };

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

/** All that the owner has after the cards have died, and what the house answered before. */
interface Remains extends House {
  readonly backup: string;
  readonly backupId: string;
  readonly before: Answers;
}

it("restores the house of one Pi from the kit and a backup", SLOW, async () => {
  const peers = await startMesh(cleanup, 1, { flags: ["--events-keep-days", "90"] });
  const remains = await buildAndBackUp(peers);
  await expectEveryPart(peers[0], remains);
  await peers[0].kill("SIGKILL");

  const restored = await restore(peers[0], remains);

  const remarks = await expectDone(restored, "restore");
  expect.soft(remarks).toContainEqual(expect.stringMatching(/^pi-a had settings.* events-keep-days: 90$/));
  await expectSameHouse(restored, remains);
  expectNoSecret(restored);
});

it("brings the house back when the first of two Pis is replaced", SLOW, async () => {
  const peers = await startMesh(cleanup, 2);
  const [dead, survivor] = peers;
  const remains = await buildAndBackUp(peers);
  await dead.kill("SIGKILL");
  await allSee([survivor], [dead.name], "dead");

  const successor = await joinNew(survivor, "new-a");
  const request = { oldNode: dead.name, newNode: await nodeOf(successor), password: dead.access.password };
  await asAdmin(survivor)("POST", "replacements", request);

  const remarks = await expectDone(survivor, `replacements/${dead.name}`);
  expect(remarks).toContainEqual(
    expect.stringContaining("restore-part ID job-directories --names pi-a:upload"),
  );
  const files = { part: "job-directories", names: ["pi-a:upload"], kitKey: remains.kit };
  await asAdmin(survivor)("POST", `backups/${remains.backupId}/restore-part`, files);
  await expectSameHouse(successor, remains);
  for (const peer of [survivor, successor]) expectNoSecret(peer);
});

it("restores the house when all of three Pis have died", SLOW, async () => {
  const peers = await startMesh(cleanup, 3);
  const [first, ...others] = peers;
  const remains = await buildAndBackUp(peers);
  await Promise.all(peers.map((peer) => peer.kill("SIGKILL")));

  const restored = await restore(first, remains);
  for (const { name } of others) {
    const node = await nodeOf(await joinNew(restored, `new-${name}`));
    await asAdmin(restored)("POST", `lost-nodes/${name}/replace`, { node });
  }

  await expectDone(restored, "restore");
  // As in any mesh, nodes that have joined with a token get their certificates with an admin's password.
  await asAdmin(restored)("POST", "certificates/certify", { password: first.access.password });
  await expectSameHouse(restored, remains);
});

/** Uses the token of the mesh before its recovery, as the owner's scripts do. */
function asAdmin(peer: PeerProcess): Send {
  return sendWith(peer, bearerOf(peer.access.apiToken));
}

async function buildAndBackUp(peers: readonly [PeerProcess, ...PeerProcess[]]): Promise<Remains> {
  const house = await buildHouse(cleanup, peers);
  const send = asAdmin(peers[0]);
  const { id } = (await send("POST", "backups", {})) as BackupView;
  const trial = async () =>
    ((await send("GET", "backups")) as BackupList).items.find((each) => each.id === id)?.trial;
  await waitFor("the trial has ended", async () => (await trial())?.state !== "running", {
    withinMs: 2 * PATIENCE_MS,
  });
  expect.soft(await trial()).toMatchObject({ state: "passed", problem: null });
  const backup = (await send("GET", `backups/${id}/file`)) as string;
  return { ...house, backup, backupId: id, before: await readAnswers(peers[0], isRead) };
}

/** A new backup part fails here until the house has something for it, or `EMPTY_PARTS` names its test. */
async function expectEveryPart(peer: PeerProcess, { backup, kit }: Remains): Promise<void> {
  const { content } = await openBackup(backup, await readAgeKey(kit));
  const saved: Record<string, unknown> = { ...partsOf(content), backups: content.backups };
  const { parts } = (await asAdmin(peer)("GET", "backups")) as BackupList;
  const isEmpty = (name: string) => ["", "[]", "{}"].includes(JSON.stringify(saved[name]) ?? "");
  const empty = [...ONLY_WHOLE, ...parts.map(({ name }) => name)].filter(isEmpty);
  expect.soft(empty.sort()).toEqual(Object.keys(EMPTY_PARTS).sort());
}

function expectNoSecret({ dataDirectory, log, name }: PeerProcess): void {
  const files = readdirSync(dataDirectory, { recursive: true, withFileTypes: true }).filter((each) =>
    each.isFile(),
  );
  const traces = Buffer.concat([
    Buffer.from(log),
    ...files.map((each) => readFileSync(join(each.parentPath, each.name))),
  ]);
  const readable = Object.values(SECRETS).filter((secret) =>
    encodingsOf(secret).some((form) => traces.includes(form)),
  );
  expect(readable, `on the card or in the log of ${name}`).toEqual([]);
}

async function startNew(name: string, flags: readonly string[] = []): Promise<PeerProcess> {
  const dataDirectory = cleanup.temporaryDirectory();
  return cleanup.peer(await PeerProcess.start({ name, dataDirectory, flags: ["--no-mdns", ...flags] }));
}

async function joinNew(member: PeerProcess, name: string): Promise<PeerProcess> {
  const file = join(cleanup.temporaryDirectory(), "join-token");
  writeFileSync(file, (await makeJoinToken(member)).token, { mode: 0o600 });
  const peer = await startNew(name, ["--join-token-file", file]);
  await joinByToken(member, peer);
  peer.useAccess(member.access);
  await allSee([member], [name], "alive");
  return peer;
}

async function restore({ access, name }: PeerProcess, { backup, kit }: Remains): Promise<PeerProcess> {
  const peer = await startNew("raspberrypi");
  const code = await setupCodeIn(peer.dataDirectory);
  const { password, userName } = access;
  await sendWith(peer, {})("POST", "setup/restore", {
    code,
    backup,
    key: kit,
    userName,
    password,
    replaces: name,
  });
  await becomesMember((path, init) => peer.request(path, init));
  peer.useAccess(access);
  await waitFor("the first run has ended", async () => {
    const { state } = (await asAdmin(peer)("GET", "restore")) as { state: string };
    return state !== "running";
  });
  return peer;
}

/** @returns its remarks */
async function expectDone(peer: PeerProcess, path: string): Promise<string[]> {
  const status = await waitFor("the recovery has ended", async () => {
    const current = (await asAdmin(peer)("GET", path)) as { state: string; remarks: string[] };
    return current.state !== "running" && current;
  });
  expect.soft(status).toMatchObject({ state: "done" });
  return status.remarks;
}

async function expectSameHouse(peer: PeerProcess, { before, reportPath }: Remains): Promise<void> {
  expect.soft((await fetch(peer.url + reportPath)).status, "the sensor's report").toBeLessThan(300);
  await expect.poll(() => consumptionAt(peer), { message: "the meter's past days" }).toBe(PAST_CONSUMPTION);
  const found = async () =>
    differences(before, await readAnswers(peer, isRead)).filter((each) => !isAllowed(each));
  await expect.poll(found, { interval: 2_000 }).toEqual([]);
  expect(await jobStateAt(peer)).toBe(JOB_STATE);
}
