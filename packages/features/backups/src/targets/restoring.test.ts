import type { PartRestoreRequest } from "@pi-controller/feature/backup";
import { applyAll, openedAt, restoreRequest, savedBy } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import { removeBackupTarget } from "../contract/index.ts";
import { targetsCollection } from "../records.ts";
import { BUCKET, ID, startMesh } from "./targets.fixture.ts";

const FOLDER = { kind: "folder", place: "/mnt/usb" } as const;

async function start(...names: string[]) {
  const scene = await startMesh(...names);
  const { mesh } = scene;
  const { approvals, backupParts: [part = expect.unreachable()] = [] } = mesh.peer("b").features.backups;
  const caller = { calls: mesh.peer("b").dispatcher, context: mesh.caller({ at: "b" }) };
  const [a, b] = [mesh.node("a").id, mesh.node("b").id];
  async function differences(saved: unknown, more: Partial<PartRestoreRequest> = {}) {
    const request = { ...restoreRequest(caller, { a }), ...more };
    return (await part.compare?.(part.schema.parse(saved), request))?.differences;
  }
  const replacement = {
    occasion: "replacement",
    successorOf: (node: string) => (node === a ? b : node),
  } as const;
  return { ...scene, a, approvals, b, differences, part, replacement };
}

it("leaves a backup target that the mesh still has as it is", async () => {
  const { add, differences, part } = await start("a", "b");
  await add("a");
  expect(await differences(await savedBy(part))).toEqual([]);
});

it.each([FOLDER, BUCKET])("gives a replaced node's $kind target to its successor", async (settings) => {
  const { a, add, approvals, b, contextOf, differences, mesh, part, replacement } = await start("a", "b");
  await add("a", settings);
  const [saved, secrets] = [await part.ofNode?.({ id: a, name: "a" }), openedAt(contextOf("a"))];
  mesh.crash("a");
  await mesh.run(applyAll(await differences(saved, { ...replacement, secrets })));
  expect(approvals.listings()).toContainEqual(expect.objectContaining({ id: ID, node: b, isApproved: true }));
});

it("gives the successor of a stolen node none of its backup targets", async () => {
  const { a, add, differences, part, replacement } = await start("a", "b");
  await add("a", FOLDER);
  const saved = await part.ofNode?.({ id: a, name: "a" });
  expect(await differences(saved, { ...replacement, stolen: true })).toMatchObject([
    { name: "a:/mnt/usb", problem: expect.stringContaining("Only the stolen node") },
  ]);
});

it("refuses to restore a server's target without its login", async () => {
  const { a, add, copy, differences, mesh, part } = await start("a", "b");
  await add("a");
  const saved = await savedBy(part);
  await mesh.call(removeBackupTarget, { id: ID, node: a });
  await copy();
  expect(await differences(saved)).toMatchObject([{ problem: expect.stringContaining("was not saved") }]);
});

it.each([true, undefined])("keeps isApproved=%s of a target in a backup of 0.4.0", async (isApproved) => {
  const { a, approvals, differences, mesh } = await start("a", "b");
  await mesh.run(applyAll(await differences([{ ...FOLDER, id: ID, node: a, nodeName: "a", isApproved }])));
  expect(approvals.listings()).toMatchObject([{ id: ID, node: a, isApproved: isApproved === true }]);
});

it("saves a signed backup target's own place, whatever another member lists for it", async () => {
  const { a, add, contextOf, mesh, part } = await start("a", "b");
  await add("a", FOLDER);
  const listing = contextOf("a").documents.own.collection(targetsCollection).get(ID) ?? expect.unreachable();
  await mesh.run(
    contextOf("b")
      .documents.own.collection(targetsCollection)
      .put(ID, { ...listing, place: "/tmp" }),
  );
  mesh.crash("a");
  await mesh.clock.advance(60_000);
  const saved = { resources: [{ ...FOLDER, node: a }] };
  expect([await part.save(), await part.ofNode?.({ id: a, name: "a" })]).toMatchObject([saved, saved]);
});
