import { hash } from "node:crypto";
import type { SignedRecord } from "@pi-controller/feature";
import type { BackupPart, Difference, PartRestoreRequest } from "@pi-controller/feature/backup";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import * as z from "zod";
import { deleteReplacement, planReplacement, type Replacement } from "../contract/index.ts";
import { formerNodesCollection } from "./records.ts";
import { piecesCollection } from "./saved-data.ts";
import { ALL_MOVED, BY_OLD_NODE, NEW, OLD, Scene } from "./scene.fixture.ts";

const DIGEST = "d".repeat(64);
const noteSchema = z.object({ name: z.string(), text: z.string(), secretDigest: z.string().optional() });
type Note = z.infer<typeof noteSchema>;

const NAS = { name: "nas", text: "", secretDigest: DIGEST };
const PLAIN = { name: "plain", text: "hello" };
/** Far more than a record holds, in characters that JSON escapes or splits. */
const LARGE = { name: "large", text: '"\\🙂'.repeat(40_000) };

/** Gives the old node a backup part, whose notes are lost with its revocation. */
async function sceneWith(...notes: readonly Note[]) {
  const scene = await Scene.start();
  /** The text or secret of each restored note. */
  const restored: Record<string, string | null> = {};
  const requests: PartRestoreRequest[] = [];
  const differenceOf = ({ name, secretDigest, text }: Note, { secrets }: PartRestoreRequest): Difference => {
    const content =
      secretDigest === undefined ? text : secrets?.find(({ digest }) => digest === secretDigest)?.content;
    if (content === undefined) return { name, change: "Create it", problem: "Its secret was not saved" };
    return { name, change: "Create it", apply: async () => Object.assign(restored, { [name]: content }) };
  };
  const part: BackupPart<Note[]> = {
    name: "notes",
    description: "Notes",
    stepTitle: "Move note",
    signedKind: "note",
    signedChangeKind: "note-change",
    schema: z.array(noteSchema),
    secrets: {
      neededBy: (saved) => saved.flatMap(({ secretDigest }) => secretDigest ?? []),
    },
    save: () => undefined,
    ofNode: (_, earlier = []) => (scene.places.get("lamp") === OLD ? [...notes] : earlier),
    remarks: (saved, { occasion }) => [`${saved.length} notes move in this ${occasion}.`],
    compare(saved, request) {
      requests.push(request);
      const missing = saved.filter(({ name }) => !(name in restored));
      return { names: [], differences: missing.map((note) => differenceOf(note, request)) };
    },
  };
  scene.features.push({ backupParts: [part] });
  scene.sealedCopies.push({ digest: DIGEST, sealed: "sealed hunter2" });
  return { part, requests, restored, scene };
}

const openSteps = ({ steps }: Replacement) => steps.filter(({ state }) => state !== "done");
const piecesIn = ({ mesh }: Scene) => mesh.node("b").documents.mesh.collection(piecesCollection);

it("moves any backup part that has ofNode, and shows its remarks", async () => {
  const { restored, scene } = await sceneWith(PLAIN);
  const { remarks, state } = await scene.replace();
  expect({ restored, state }).toEqual({ restored: { plain: "hello" }, state: "done" });
  expect(remarks).toContain("1 notes move in this replacement.");
});

it.each([false, true])("tells a part that stolen is %s", async (stolen) => {
  const { requests, scene } = await sceneWith(PLAIN);
  await scene.replace({ stolen });
  expect(requests.at(-1)).toMatchObject({ occasion: "replacement", mustBeWhole: true, stolen });
});

it("plans to move an object with a secret, although the plan has no password", async () => {
  const { scene } = await sceneWith(NAS);
  const { steps } = await scene.mesh.call(planReplacement, { oldNode: "old", newNode: NEW });
  expect(steps.find(({ id }) => id === "notes/nas")).toMatchObject({ title: "Move note nas", problem: null });
});

it.each([false, true])(
  "moves a secret that only the old node had (revoked earlier: %s)",
  async (isRevoked) => {
    const { restored, scene } = await sceneWith(NAS);
    if (isRevoked) await scene.revokeByHand();
    await scene.replace();
    expect(restored).toEqual({ nas: "hunter2" });
  },
);

it("keeps a secret sealed in the mesh document", async () => {
  const { scene } = await sceneWith(NAS);
  scene.broken.add("lamp");
  await scene.replace();
  const record = scene.mesh.node("b").documents.mesh.collection(formerNodesCollection).get(OLD);
  expect(record?.text.match(/.{7}hunter2/g)).toEqual(["sealed hunter2"]);
});

it("moves the objects with secrets when it is repeated after an interruption", async () => {
  const { restored, scene } = await sceneWith(NAS, PLAIN);
  await scene.interrupt("a");
  expect(await scene.replace()).toMatchObject({ state: "done" });
  expect(restored).toEqual({ plain: "hello", nas: "hunter2" });
});

it("moves more data than a record holds, even after an interruption, and then deletes it", async () => {
  const { restored, scene } = await sceneWith(LARGE);
  await scene.interrupt("a");
  expect(await scene.replace()).toMatchObject({ state: "done" });
  expect(restored["large"] === LARGE.text).toBe(true);
  expect(piecesIn(scene).all()).toHaveLength(0);
});

it("deletes the large data of a node that is forgotten", async () => {
  const { scene } = await sceneWith(LARGE);
  await scene.revokeByHand();
  expect(piecesIn(scene).all()).not.toHaveLength(0);
  await scene.mesh.call(deleteReplacement, { oldNode: "old" });
  await scene.mesh.clock.advance(1_000);
  expect(piecesIn(scene).all()).toHaveLength(0);
});

it("refuses large data that was changed after it was signed, and moves the rest", async () => {
  const { restored, scene } = await sceneWith(LARGE);
  await scene.revokeByHand();
  const { text } =
    piecesIn(scene)
      .all()
      .find((piece) => piece.text.includes("large")) ?? expect.unreachable();
  await piecesIn(scene).put(`${OLD}/${hash("sha256", text)}`, {
    node: OLD,
    text: text.replace("large", "other"),
  });
  expect(openSteps(await scene.replace())).toMatchObject([
    { problem: expect.stringContaining("is missing") },
  ]);
  expect([restored, scene.placed]).toEqual([{}, ALL_MOVED]);
});

it("does not revoke a node while one of its parts cannot be read", async () => {
  const { part, scene } = await sceneWith(PLAIN);
  part.ofNode = () => Promise.reject(new MeshError("UNAVAILABLE", "Not loaded yet"));
  await expect(scene.replace()).rejects.toThrow("Not loaded yet");
  expect(scene.revocations).toEqual([]);
});

it("keeps the other settings if one part cannot be read at a revocation by hand", async () => {
  const { part, scene } = await sceneWith(PLAIN);
  part.ofNode = () => Promise.reject(new MeshError("UNAVAILABLE", "Not loaded yet"));
  await scene.revokeByHand();
  await scene.replace();
  expect(scene.placed).toEqual(ALL_MOVED);
});

it("holds back an object that was suspended after its node was revoked", async () => {
  const { requests, scene } = await sceneWith(PLAIN);
  const record = { key: "plain", isInEffect: true };
  scene.features.push({ signedRecords: [{ kind: "note", list: async () => [record as SignedRecord] }] });
  await scene.revokeByHand();
  record.isInEffect = false;
  await scene.replace();
  expect(requests.at(-1)).toMatchObject({ suspects: ["plain"] });
});

it("holds back an object whose pending change was signed through a stolen node", async () => {
  const { requests, scene } = await sceneWith(PLAIN);
  const change = { key: "plain", isInEffect: true, signature: BY_OLD_NODE };
  const changes = [change, { ...change, key: "applied", isObsolete: true }] as SignedRecord[];
  scene.features.push({ signedRecords: [{ kind: "note-change", list: async () => changes }] });
  await scene.revokeByHand();
  changes.length = 0;
  await scene.replace({ stolen: true });
  expect(requests.at(-1)).toMatchObject({ suspects: ["plain"] });
});

it("moves nothing until the old node's emergency stop is back", async () => {
  const { part, scene } = await sceneWith();
  const differences = [{ name: "old", change: "Stop its outputs", problem: "No answer" }];
  const compare = () => ({ names: [], differences });
  scene.features.push({ backupParts: [{ ...part, name: "emergency-stops", compare }] });
  expect([(await scene.replace()).state, scene.placed]).toEqual(["incomplete", {}]);
  differences.length = 0;
  expect([(await scene.replace()).state, scene.placed]).toEqual(["done", ALL_MOVED]);
});

it.each([
  ["before", "a", ["buses/plain", "notes/plain"]],
  ["after", "new", ["notes/plain", "buses/plain"]],
])("restarts the new node %s the other steps if %s coordinates", async (_, at, ids) => {
  const { part, scene } = await sceneWith(PLAIN);
  scene.features.push({ backupParts: [{ ...part, name: "buses" }] });
  const { steps } = await scene.mesh.call(planReplacement, { oldNode: "old", newNode: NEW }, { at });
  expect(steps.map(({ id }) => id).filter((id) => id.endsWith("/plain"))).toEqual(ids);
});
