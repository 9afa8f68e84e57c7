// Features: all
// Every kind of signed record goes through the same story, so each test builds on the one before it.
import { join } from "node:path";
import type { BackupList, BackupView } from "@pi-controller/backups";
import { listJobs } from "@pi-controller/jobs/contract";
import type { SignatureProblem } from "@pi-controller/schema";
import { listSignatures, type SignatureView } from "@pi-controller/signatures/contract";
import { afterAll, beforeAll, expect, it } from "vitest";
import { becomesMember, setupCodeIn } from "../../scripts/mesh-setup.ts";
import { bearerOf, logIn, nodeOf, revoke } from "../support/acts.ts";
import { joinNode } from "../support/join-node.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { makeResetCode } from "../support/reset-code.ts";
import {
  type Effect,
  kindsTestedElsewhere,
  type Scene,
  type Send,
  type SignedKind,
  sendWith,
  signedKinds,
} from "../support/signed-kinds.ts";
import { startScene } from "../support/signed-scene.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const kinds = Object.entries(signedKinds);
const inForce = kinds.filter(([, { whenLapsed }]) => whenLapsed !== "history").map(([kind]) => kind);

let scene: Scene;
/** The old node on which nothing is signed at first. */
let office: PeerProcess;
/** The node that joined last. */
let newest: PeerProcess;
const joined: PeerProcess[] = [];
let kit: string;

const asAdmin = (peer: PeerProcess): Send => sendWith(peer, bearerOf(peer.access.apiToken));
const kindsOf = (records: readonly SignatureView[]) => [...new Set(records.map(({ kind }) => kind))].sort();
const recordsAt = async (peer: PeerProcess, filter: { user?: string; lapsed?: boolean } = {}) =>
  (await clientOf(peer).call(listSignatures, filter)).items;

beforeAll(async () => {
  ({ kit, scene } = await startScene(cleanup));
  ({ office } = scene);
}, 5 * PATIENCE_MS);

it("has an entry in support/signed-kinds.ts for every declared kind", async () => {
  const declared = (await clientOf(office).call(listSignatures, {})).kinds;
  expect([...Object.keys(signedKinds), ...kindsTestedElsewhere].sort()).toEqual(declared.toSorted());
});

it("lists a second admin's record of each kind", { timeout: 5 * PATIENCE_MS }, async () => {
  for (const [kind, { make }] of kinds)
    await make?.(scene).catch((error: unknown) => expect.soft(error, kind).toBeUndefined());
  await expectValid(office, Object.keys(signedKinds), "bob");
});

it("keeps all records valid, also on a later node, when their author changes password on another node", async () => {
  const { author, home } = scene;
  const signed = await recordsAt(office, { user: "bob" });
  const change = { password: author.password, newPassword: "another-long-password" };
  await sendWith(office, await logIn(office, author))("PUT", "session/password", change);
  await waitFor("the old login has ended", () =>
    scene.send("GET", "users").then(
      () => false,
      () => true,
    ),
  );
  newest = await addNode("after-password");
  for (const peer of [home, office, newest]) await expectValid(peer, kindsOf(signed), "bob");
  await expect
    .poll(async () => (await recordsAt(newest, { user: "bob" })).map(({ id }) => id).sort())
    .toEqual(signed.map(({ id }) => id).sort());
});

it("keeps all records valid when their author is reset with the emergency kit on another node", async () => {
  const signed = await recordsAt(office, { user: "bob" });
  const reset = { userName: "bob", newPassword: "a-third-long-password", kitKey: kit };
  await sendWith(office, {})("POST", "recovery", { ...reset, resetCode: await makeResetCode(office) });
  for (const peer of [office, scene.home, newest]) await expectValid(peer, kindsOf(signed), "bob");
});

it("still runs a rule's job after the change of password", async () => {
  await asAdmin(scene.home)("POST", "devices/lamp/state", { value: "on" });
  const runs = async () => (await clientOf(scene.home).call(listJobs, { name: "note" })).items;
  await expect.poll(runs).toContainEqual(expect.objectContaining({ kind: "once", submittedBy: "bob" }));
});

it("applies each kind's policy on an old and a new node when the author is removed after a theft", async () => {
  const { author, home } = scene;
  await asAdmin(home)("POST", `users/${author.id}/remove`, { password: home.access.password, stolen: true });
  newest = await addNode("after-removal");
  await expectLapsed(office, "user-removed", ({ whenLapsed, whenStolen }) => whenStolen ?? whenLapsed);
});

it("still finds the removed author's records by name", async () => {
  const lapsed = await recordsAt(office, { lapsed: true });
  expect(kindsOf(await recordsAt(office, { user: "bob", lapsed: true }))).toEqual(kindsOf(lapsed));
  await expect(recordsAt(office, { user: "nobody" })).rejects.toMatchObject({ code: "NOT_FOUND" });
});

it("cures all records with one renewal by another admin", async () => {
  const lapsed = await recordsAt(office, { lapsed: true });
  // `pictl security signatures renew` would leave these out.
  expect.soft(lapsed.filter(({ verified }) => !verified)).toEqual([]);
  const send = sendWith(office, await logIn(office, office.access));
  const renewal = await send("POST", "signatures/renew", { ids: lapsed.map(({ id }) => id) });
  expect.soft(renewal).toMatchObject({ failed: [] });
  for (const peer of [office, scene.home, newest]) await expectValid(peer, inForce, "admin");
});

it("lists what was signed on a revoked node, and applies each kind's policy on an old and a new node", async () => {
  await revoke(scene.home, await nodeOf(office));
  await office.kill("SIGKILL");
  newest = await addNode("after-revocation");
  await expectLapsed(
    scene.home,
    "node-removed",
    ({ whenLapsed, whenNodeRevoked }) => whenNodeRevoked ?? whenLapsed,
    // The new node cannot verify the pending deletion, and so lists the copy that the shed still has.
    [line("rule", "user-removed", false)],
  );
});

it("restores validly signed records from a backup into a new mesh", async () => {
  const { home } = scene;
  const { id } = (await asAdmin(home)("POST", "backups", {})) as BackupView;
  const backup = await asAdmin(home)("GET", `backups/${id}/file`);
  const { access } = home;
  const fresh = await startNode("restored");
  const code = await setupCodeIn(fresh.dataDirectory);
  const request = {
    code,
    backup,
    key: kit,
    userName: "admin",
    password: access.password,
    replaces: home.name,
  };
  await Promise.all([home, ...joined].map((peer) => peer.kill("SIGKILL")));
  await sendWith(fresh, {})("POST", "setup/restore", request);
  await becomesMember((path, init) => fresh.request(path, init));
  fresh.useAccess(access);
  const send = asAdmin(fresh);
  const backups = async () => (await send("GET", "backups")) as BackupList;
  await waitFor("the restore has finished", async () => (await backups()).restoredFrom !== null);
  expect(await send("GET", "mesh/time-zone")).toEqual({ timeZone: "Europe/Berlin" });
  // A cluster that does not respond would block new schedules, whose names it might have.
  for (const id of ["lab", "annex"]) await send("DELETE", `clusters/${id}`);
  await expect.poll(() => send("GET", "clusters")).toMatchObject({ items: [] });
  const source = (await backups()).items.at(-1)?.id;
  const saved = kinds.flatMap(([kind, { backup: choice, unsignedAfterRestore }]) =>
    "part" in choice && unsignedAfterRestore === undefined ? [{ kind, part: choice.part }] : [],
  );
  const parts = new Set(["devices", ...saved.map(({ part }) => part)]);
  for (const part of parts)
    await expect
      .soft(
        send("POST", `backups/${source}/restore-part`, { part, kitKey: kit, password: access.password }),
        part,
      )
      .resolves.toBeDefined();
  await expectValid(
    fresh,
    saved.map(({ kind }) => kind),
    "admin",
  );
});

/** Waits until nothing is up for review, and the user has a record in effect of each of these kinds. */
async function expectValid(peer: PeerProcess, expected: readonly string[], user: string): Promise<void> {
  const state = async () => {
    const signed = kindsOf((await recordsAt(peer, { user })).filter(({ inEffect }) => inEffect));
    return {
      missing: expected.filter((kind) => !signed.includes(kind)),
      lapsed: await recordsAt(peer, { lapsed: true }),
    };
  };
  await expect.poll(state, { message: peer.name }).toEqual({ missing: [], lapsed: [] });
}

/** Waits until an old node and the newest one list each kind with this problem, and act on it as its policy says. */
async function expectLapsed(
  old: PeerProcess,
  problem: SignatureProblem,
  effectOf: (kind: SignedKind) => Effect | "history",
  alsoOnNewNode: readonly string[] = [],
): Promise<void> {
  const summaryAt = async (peer: PeerProcess) => {
    const lapsed = (await recordsAt(peer, { lapsed: true })).filter(
      ({ description, kind }) =>
        inForce.includes(kind) && (signedKinds[kind]?.about?.test(description) ?? true),
    );
    return [...new Set(lapsed.map((each) => line(each.kind, each.problem?.code, each.inEffect)))].sort();
  };
  const expected = (where: keyof Effect) =>
    kinds
      .flatMap(([kind, entry]) => {
        const effect = effectOf(entry);
        return effect === "history" ? [] : [line(kind, problem, effect[where])];
      })
      .sort();
  await expect
    .poll(async () => ({ old: await summaryAt(old), new: await summaryAt(newest) }))
    .toEqual({ old: expected("onOldNode"), new: [...expected("onNewNode"), ...alsoOnNewNode].sort() });
}

function line(kind: string, problem: string | undefined, isInEffect: boolean): string {
  return `${kind}: ${problem}, ${isInEffect ? "in effect" : "ignored"}`;
}

async function startNode(name: string): Promise<PeerProcess> {
  const dataDirectory = join(cleanup.temporaryDirectory(), name);
  return cleanup.peer(await PeerProcess.start({ name, dataDirectory, flags: ["--no-mdns"] }));
}

async function addNode(name: string): Promise<PeerProcess> {
  const peer = await joinNode(cleanup, scene.home, name);
  joined.push(peer);
  return peer;
}
