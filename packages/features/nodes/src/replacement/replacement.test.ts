import { hash } from "node:crypto";
import type { SignedRecord } from "@pi-controller/feature";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { deleteReplacement, planReplacement } from "../contract/index.ts";
import { formerNodesCollection } from "./records.ts";
import { ALL_MOVED, BY_OLD_NODE, NEW, OLD, OLD_TOKEN, Scene, STEP_MS } from "./scene.fixture.ts";

const INTERRUPTION = { text: "It was interrupted, and cannot go on by itself.", graceMs: 5 * 60_000 };

it("changes nothing while it plans", async () => {
  const scene = await Scene.start();
  const { steps } = await scene.mesh.call(planReplacement, { oldNode: "old", newNode: NEW });
  expect(steps.map(({ title }) => title)).toEqual([
    "Retire old, and take over what was set up through it",
    "Give new the name old",
    "Restore lamp",
    "Restore pump",
    "Restore app",
  ]);
  await expect(scene.get()).rejects.toMatchObject({ code: "NOT_FOUND" });
});

const killTimesMs = Array.from({ length: 10 }, (_, index) => (index + 0.5) * (STEP_MS / 2));

it.each(killTimesMs)("is finished at another node if its coordinator dies after %i ms", async (afterMs) => {
  const scene = await Scene.start();
  await scene.begin();
  await scene.mesh.clock.advance(afterMs);
  scene.mesh.powerOff("a");
  expect(await scene.replace({ newNode: undefined })).toMatchObject({ state: "done" });
  expect(scene.placed).toEqual(ALL_MOVED);
  expect(scene.mesh.events.filter(({ type }) => type === "operation.started")).toHaveLength(1);
});

it.each(killTimesMs)(
  "is finished if the new node coordinates it, and crashes after %i ms",
  async (afterMs) => {
    const scene = await Scene.start({ names: ["new"] });
    await scene.begin();
    await scene.mesh.clock.advance(afterMs);
    scene.mesh.crash("new");
    await scene.mesh.start("new");
    expect(await scene.replace()).toMatchObject({ state: "done" });
    expect(scene.placed).toEqual(ALL_MOVED);
  },
);

it("is shown as interrupted while its coordinator is down", async () => {
  const scene = await Scene.start();
  await scene.begin();
  scene.mesh.powerOff("a");
  expect(await scene.get()).toMatchObject({ state: "interrupted" });
});

it("does not revoke the node until a second node has its settings", async () => {
  const scene = await Scene.start({ syncsDocuments: false });
  expect(await scene.replace()).toMatchObject({ state: "incomplete" });
  expect(scene.placed).toEqual({ lamp: OLD, pump: OLD, app: OLD });
});

it("does not start on a full card", async () => {
  const scene = await Scene.start();
  scene.mesh.node("a").replica.writeError = new MeshError("RESOURCE_EXHAUSTED", "The disk is full");
  await expect(scene.replace()).rejects.toThrow("The disk is full");
  await scene.mesh.clock.advance(60_000);
  expect(scene.places.get("lamp")).toBe(OLD);
});

it("replaces a node that was revoked earlier", async () => {
  const scene = await Scene.start();
  await scene.revokeByHand();
  await scene.replace();
  expect(scene.placed).toEqual(ALL_MOVED);
});

it("revokes a node although its settings cannot be signed", async () => {
  const scene = await Scene.start();
  scene.mesh.users.removeAsStolen("ada");
  await scene.revokeByHand();
  expect(scene.placed).toEqual({});
});

it("refuses saved settings that were changed after they were signed", async () => {
  const scene = await Scene.start();
  await scene.revokeByHand();
  const records = scene.mesh.node("b").documents.mesh.collection(formerNodesCollection);
  const { signature, text } = records.get(OLD) ?? expect.unreachable();
  await records.put(OLD, { signature, text: text.replace("lamp", "fan") });
  await expect(scene.replace()).rejects.toThrow("are up for review");
});

it("cannot replace a node that was forgotten", async () => {
  const scene = await Scene.start();
  await scene.revokeByHand();
  await scene.mesh.call(deleteReplacement, { oldNode: "old" });
  await expect(scene.replace()).rejects.toMatchObject({ code: "NOT_FOUND" });
});

it.each(["lamp", "app"])(
  "repeats only the step that failed for the %s when it is continued",
  async (name) => {
    const scene = await Scene.start();
    scene.broken.add(name);
    const { steps } = await scene.replace();
    expect(steps.filter(({ state }) => state !== "done")).toMatchObject([
      { id: `things/${name}`, state: "failed" },
    ]);
    scene.broken.clear();
    scene.places.delete("pump");
    expect(await scene.replace()).toMatchObject({ state: "done" });
    expect(scene.placed).toEqual({ lamp: NEW, app: NEW });
  },
);

it("replaces a running node only if it was stolen", async () => {
  const scene = await Scene.start();
  await scene.mesh.start("old");
  await expect(scene.replace()).rejects.toThrow("old is still running");
  expect(await scene.replace({ stolen: true })).toMatchObject({ state: "done", keepName: true });
});

it("refuses a login that the revocation would end", async () => {
  const scene = await Scene.start();
  scene.login = { node: OLD, cred: "session" };
  await expect(scene.replace()).rejects.toThrow("log in at another node");
});

it.each([
  [false, { reason: "replaced", retired: true }],
  [true, { reason: "stolen", retired: false }],
])("with stolen: %s, revokes the old node with %o", async (stolen, revocation) => {
  const scene = await Scene.start();
  const { remarks } = await scene.replace({ stolen });
  expect(scene.revocations).toMatchObject([revocation]);
  expect(remarks.some((text) => text.includes("API tokens"))).toBe(stolen);
});

it("accepts a token from the old node as the login, unless the card was stolen", async () => {
  const scene = await Scene.start();
  scene.login = { node: "node-id-a", cred: OLD_TOKEN };
  await expect(scene.replace({ stolen: true })).rejects.toThrow("log in at another node");
  expect(await scene.replace()).toMatchObject({ state: "done" });
});

it("revokes a retired node again once its card turns out to be stolen", async () => {
  const scene = await Scene.start();
  await scene.replace();
  expect(await scene.replace({ stolen: true })).toMatchObject({ state: "done", stolen: true });
  expect(scene.revocations).toMatchObject([{ retired: true }, { retired: false }]);
});

it.each([
  ["renews a signature that has lapsed with", true, ["holiday"]],
  ["leaves the author of a signature that outlasts", false, []],
])("%s the old node", async (_, lapses, renewed) => {
  const scene = await Scene.start();
  const list = async () => {
    const problem = lapses && scene.revocations.length > 0 ? "invalid" : undefined;
    return [{ key: "holiday", signature: BY_OLD_NODE, problem } as SignedRecord];
  };
  scene.features.push({ signedRecords: [{ kind: "flag", list }] });
  await scene.replace();
  expect(scene.renewed).toEqual(renewed);
});

it("certifies the new node only after it has requested the old name", async () => {
  const scene = await Scene.start();
  await scene.replace();
  expect(scene.certifiedNames).toEqual(["old.local"]);
});

it("replaces a dead node after all other nodes have restarted", async () => {
  const scene = await Scene.start({ names: ["a", "new"] });
  for (const name of ["a", "new"]) scene.mesh.powerOff(name);
  for (const name of ["a", "new"]) await scene.mesh.start(name);
  await scene.replace();
  expect(scene.placed).toEqual(ALL_MOVED);
});

it.each([undefined, OLD, "node-id-stranger"])("refuses %s as the new node", async (newNode) => {
  const scene = await Scene.start();
  await expect(scene.replace({ newNode })).rejects.toMatchObject({
    details: { fields: [{ field: "newNode" }] },
  });
});

it("refuses a second new node while the first is taking over", async () => {
  const scene = await Scene.start();
  await scene.begin();
  await expect(scene.begin({ newNode: "node-id-b" }, "b")).rejects.toMatchObject({ code: "ABORTED" });
});

it("keeps the settings if the revoking node fails right after the revocation", async () => {
  const scene = await Scene.start();
  const revoking = scene.revokeByHand((revoke) => revoke().then(() => Promise.reject(new Error("Killed"))));
  await expect(revoking).rejects.toThrow("Killed");
  await scene.replace();
  expect(scene.placed).toEqual(ALL_MOVED);
});

it("does not show a node as revoked after a refused revocation", async () => {
  const scene = await Scene.start();
  await expect(scene.revokeByHand(() => Promise.reject(new Error("Refused")))).rejects.toThrow("Refused");
  await expect(scene.get()).rejects.toMatchObject({ code: "NOT_FOUND" });
});

it.each([null, "node-id-b"])(
  "skips no step on the word of a member's record with the coordinator %s",
  async (coordinator) => {
    const scene = await Scene.start();
    const steps = [{ id: "things/lamp", title: "", state: "done", problem: null, operation: null }];
    const progress = { newNode: NEW, stolen: true, keepName: true, coordinator, steps, remarks: [] };
    const text = JSON.stringify({ node: OLD, name: "old", savedAtMs: 0, saved: {}, progress });
    const signature = await scene.mesh.caller().signIntent(hash("sha256", `former node\n${text}`), 1_000);
    await scene.mesh.node("b").documents.mesh.collection(formerNodesCollection).put(OLD, { signature, text });
    await scene.replace({ stolen: true });
    expect(scene.placed).toEqual(ALL_MOVED);
  },
);

const FINISHED = { state: "done", placed: ALL_MOVED, problems: [] };
const STALLED = { state: "interrupted", placed: {}, problems: [INTERRUPTION] };

it.each([20_000, 34_000])(
  "starts no operation twice if it is repeated after its coordinator died at %i ms",
  async (afterMs) => {
    const scene = await Scene.start();
    await scene.interrupt("a", afterMs);
    await scene.begin({ newNode: undefined });
    expect(await scene.outcome()).toEqual(FINISHED);
    expect(scene.mesh.events.filter(({ type }) => type === "operation.started")).toHaveLength(1);
  },
);

it("changes nothing and asks for help if its coordinator dies before the revocation", async () => {
  const scene = await Scene.start();
  await scene.interrupt("a", 0);
  expect(await scene.outcome()).toEqual({ ...STALLED, placed: { lamp: OLD, pump: OLD, app: OLD } });
});

it("asks for help if its coordinator dies after the revocation", async () => {
  const scene = await Scene.start();
  await scene.interrupt("a");
  expect(await scene.outcome()).toEqual(STALLED);
});

it("asks for help if the new node stays down", async () => {
  const scene = await Scene.start();
  await scene.interrupt("new");
  expect(await scene.outcome()).toEqual(STALLED);
});

it("is finished by repeating it after all nodes have lost power", async () => {
  const scene = await Scene.start({ names: ["a", "new"] });
  await scene.interrupt("a");
  scene.mesh.powerOff("new");
  await scene.mesh.start("a");
  await scene.mesh.start("new");
  expect(await scene.outcome()).toEqual(STALLED);
  await scene.begin({ newNode: undefined });
  expect(await scene.outcome()).toEqual(FINISHED);
});

it("asks for help with a failed step until it is done", async () => {
  const scene = await Scene.start();
  scene.broken.add("lamp");
  await scene.replace();
  expect(scene.problems).toEqual([{ text: "Still to do: Restore lamp.", graceMs: 0 }]);
  scene.broken.clear();
  await scene.replace();
  const recovery = { key: "replacement old", recovery: "The replacement of old no longer needs your help" };
  expect(scene.findings).toEqual([recovery, recovery, recovery]);
});

it("has nothing undecided in a mesh without replacements", async () => {
  expect((await Scene.start()).findings).toEqual([]);
});

it.each(["b", "new"])("stops at a coordinator that was cut off, once it is repeated at %s", async (at) => {
  const scene = await Scene.start();
  await scene.begin();
  await scene.mesh.clock.advance(10_000);
  scene.mesh.partition(["a"]);
  await scene.begin({ newNode: undefined }, at);
  await scene.mesh.clock.advance(90_000);
  scene.mesh.heal();
  expect(await scene.outcome()).toEqual(FINISHED);
  expect(scene.mesh.problems.filter(({ node }) => node === "a")).toMatchObject([
    { fields: { error: { code: "ABORTED" } } },
  ]);
});
