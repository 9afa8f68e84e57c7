import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { defineResource, setting } from "@pi-controller/procedures/resource";
import { defineManifest, writableByOperators } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { applyAll, restoreRequest, savedBy, TEST_PASSWORD, TestMesh } from "../testing/index.ts";
import { ResourceStore, withResources } from "./index.ts";
import { formerSetting } from "./migrations.ts";

const motto = defineResource({
  ...setting({ verb: "get", resource: "motto" }, { verb: "update", resource: "motto" }),
  kind: "motto",
  noun: "motto",
  spec: z.strictObject({ text: z.string() }),
  needsPassword: true,
  names: { delete: "motto.clear" },
});
const { procedures } = motto;
const manifest = defineManifest({ name: "motto", resources: { motto: writableByOperators } });
const sources = formerSetting("motto", {
  signedAs: "the motto",
  schema: () => z.object({ text: z.string() }),
});

function oldRecord(text: string) {
  return { text, signature: `ada/${hash("sha256", canonicalJson({ kind: "the motto", text }))}` };
}

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const store: ResourceStore<{ text: string }> = new ResourceStore(context, motto, {
        showSetting: () => store.find()?.spec ?? { text: "none" },
        formerly: { sources },
      });
      return { motto: withResources([store], { store }) };
    },
  });
  await mesh.add("a", "b");
  const collection = (name: string) =>
    mesh.node("a").documents.mesh.collection({ name, schema: z.looseObject({}) });
  return {
    mesh,
    collection,
    save: (text: string, password = TEST_PASSWORD) => mesh.call(procedures.set, { text, password }),
    read: async () => {
      await mesh.clock.advance(1_000);
      return (await mesh.call(procedures.get, {}, { at: "b" })).text;
    },
    putOld: (text: string) => mesh.run(collection("motto").put("mesh", oldRecord(text))),
    putNote: (text: string, version: number) =>
      mesh.run(
        collection("edits-motto").put(text, { id: text, key: "mesh", version, record: oldRecord(text) }),
      ),
    conflicts: async () => mesh.peer("b").features.motto.conflicts?.(),
  };
}

it("a setting can be read and deleted while it is not set", async () => {
  const { mesh, read } = await start();
  await mesh.call(procedures.delete, {});
  expect([procedures.delete.name, await read()]).toEqual(["motto.clear", "none"]);
});

it("a setting that was never set has an empty history", async () => {
  expect(await (await start()).mesh.call(procedures.history, {})).toEqual({ items: [] });
});

it("an open conflict of an earlier release is listed until it is discarded", async () => {
  const { conflicts, mesh, putNote, putOld, read } = await start();
  await putOld("won");
  await putNote("won", 9);
  await putNote("lost", 8);
  expect(await read()).toBe("won");
  const listed = await conflicts();
  expect(listed).toMatchObject([{ lost: { content: { text: "lost" } } }]);
  await mesh.run(Promise.resolve(listed?.[0]?.discard(mesh.caller({ at: "b" }))));
  expect([await read(), await conflicts()]).toEqual(["won", []]);
});

it("a record that had lost to a deletion in an earlier release does not come back", async () => {
  const { putNote, read } = await start();
  await putNote("lost", 8);
  expect(await read()).toBe("none");
});

it("the next edit of a setting removes its old record and notes", async () => {
  const { collection, mesh, putOld, read, save } = await start();
  await putOld("old");
  await mesh.run(
    collection("edits-motto").put("n", { id: "n", key: "mesh", version: 9, record: { text: "old" } }),
  );
  expect(await read()).toBe("old");
  await save("new");
  expect([collection("motto").all(), collection("edits-motto").all()]).toEqual([[], []]);
});

describe("a kind that needs a password", () => {
  it("is not saved or undone with a wrong one", async () => {
    const { mesh, read, save } = await start();
    await save("one");
    await expect(save("two", "wrong")).rejects.toThrow("The password is wrong");
    await expect(mesh.call(procedures.undo, { password: "wrong" })).rejects.toThrow("The password is wrong");
    expect(await read()).toBe("one");
  });

  it("is restored from a backup only with the right one", async () => {
    const { mesh, read, save } = await start();
    const part = mesh.peer("a").features.motto.backupParts?.[0] ?? expect.unreachable();
    await save("one");
    const saved = await savedBy(part);
    await save("two");
    const request = restoreRequest({ calls: mesh.peer("a").dispatcher, context: mesh.caller() });
    const restore = async (password?: string) =>
      mesh.run(applyAll((await part.compare?.(saved, { ...request, password }))?.differences ?? []));
    await expect(restore()).rejects.toThrow("password");
    await expect(restore("wrong")).rejects.toThrow("The password is wrong");
    await restore(TEST_PASSWORD);
    expect(await read()).toBe("one");
  });
});
