import { hash } from "node:crypto";
import { defineCollection } from "@pi-controller/document";
import { defineManifest } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import * as z from "zod";
import { lineageField } from "./lineage.ts";
import { stateMap } from "./state/index.ts";
import { TestMesh } from "./testing/index.ts";
import { ownCopyIn, VersionedCollection } from "./versioned-collection.ts";

const schema = z.object({
  version: z.int(),
  colour: z.string().nullable(),
  signature: z.string(),
  ...lineageField,
});
const collection = defineCollection({ name: "lamp", backup: { omitted: "transient" }, schema });
const manifest = defineManifest({
  name: "lamp",
  resources: {},
  stateFiles: {
    copy: {
      name: "lamp",
      backup: { omitted: "transient" },
      ifLost: "it is fetched again",
      whenFull: "refuse",
      isSealed: true,
    },
  },
  vaultSubject: "lamp",
});
const KEY = "lamp";

async function startMesh(...names: readonly string[]) {
  const remove = vi.fn(async () => {});
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const file = context.state.open("copy", stateMap(schema));
      const records = new VersionedCollection<z.infer<typeof schema>>(context, {
        kind: "lamp",
        collection,
        copy: ownCopyIn(file),
        digestOf: ({ colour, version }) => hash("sha256", JSON.stringify([colour, version])),
        keyOf: () => KEY,
        rightsOf: () => [{ verb: "update", resource: "mesh" }],
        describe: ({ colour }) => `${colour}`,
        isDeletion: ({ colour }) => colour === null,
        removerOf: () => remove,
        conflicts: { contentOf: ({ colour }) => ({ colour }), pageOf: () => "lamp" },
      });
      const loader = { name: "file", start: () => file.load(), stop: async () => {} };
      return { lamp: { file, records, services: [loader, records] } };
    },
  });
  await mesh.add(...names);
  const lamp = (name: string) => mesh.peer(name).features.lamp;
  const settle = () => mesh.clock.advance(1_000);
  const document = mesh.node("a").documents.mesh.collection(collection);
  return {
    ...{ document, lamp, mesh, remove, settle },
    own: (name: string) => lamp(name).file.get(KEY),
    list: (name: string) => lamp(name).records.list(),
    set: async (at: string, colour: string | null, { user = "ada", version = 0 } = {}) => {
      const { records } = lamp(at);
      const unsigned = {
        version: version || records.nextVersion(KEY),
        colour,
      };
      const record = await records.sign(unsigned, mesh.caller({ at, user }));
      await records.keep(record);
      await records.publish(KEY);
      await settle();
      return record;
    },
    forge: async (version: number) => {
      await document.put(KEY, { version, colour: "forged", signature: "forged" });
      await settle();
    },
  };
}

describe("a versioned setting", () => {
  it("is written back if a member rolls it back or deletes it", async () => {
    const { document, set, settle } = await startMesh("a", "b");
    const older = await set("a", "red");
    const newer = await set("b", "green");
    for (const tamper of [() => document.put(KEY, older), () => document.delete(KEY)]) {
      await tamper();
      await settle();
      expect(document.get(KEY)).toEqual(newer);
    }
  });

  it("ends up the same on both sides of a partition", async () => {
    const { document, mesh, own, set, settle } = await startMesh("a", "b");
    mesh.partition(["a"]);
    await set("a", "red");
    await set("b", "green");
    mesh.heal();
    await settle();
    expect([own("a"), own("b")]).toEqual([document.get(KEY), document.get(KEY)]);
  });

  it("is adopted once its signer becomes known", async () => {
    const { mesh, own, set, settle } = await startMesh("a");
    await set("a", "red");
    mesh.users.setProblem("ada", "invalid");
    await mesh.add("b");
    await settle();
    expect(own("b")).toBeUndefined();
    mesh.users.setProblem("ada", undefined);
    await settle();
    expect(own("b")?.colour).toBe("red");
  });

  it("can be replaced on a node that cannot verify it", async () => {
    const { mesh, own, set } = await startMesh("a");
    for (const colour of ["red", "green", "blue"]) await set("a", colour);
    mesh.users.removeAsStolen("ada");
    await mesh.add("b");
    await set("b", "white", { user: "bea" });
    expect(own("a")?.colour).toBe("white");
  });

  it("is listed as obsolete once it is deleted, also on a node that cannot verify that", async () => {
    const { list, mesh, set } = await startMesh("a");
    await set("a", null);
    mesh.users.removeAsStolen("ada");
    await mesh.add("b");
    expect([...(await list("a")), ...(await list("b"))]).toMatchObject([
      { isObsolete: true },
      { isObsolete: true },
    ]);
  });
});

describe("a renewed signature", () => {
  it("survives a node that comes back with the lapsed one", async () => {
    const { document, list, mesh, own, set, settle } = await startMesh("a", "b");
    await set("a", "red");
    mesh.partition(["b"]);
    mesh.users.removeAsStolen("ada");
    await (await list("a"))[0]?.keep(mesh.caller({ user: "bea" }));
    const renewed = document.get(KEY);
    await settle();
    // This makes b write its copy back, later than the renewal.
    await mesh.node("b").documents.mesh.collection(collection).delete(KEY);
    await settle();
    mesh.heal();
    await settle();
    expect(renewed).toMatchObject({ version: 1, signature: expect.stringMatching(/^bea/) });
    expect([document.get(KEY), own("a"), own("b")]).toEqual([renewed, renewed, renewed]);
  });

  it("does not bring back a record that has changed since it was listed", async () => {
    const { document, list, mesh, set } = await startMesh("a");
    await set("a", "red");
    const [listed] = await list("a");
    const newer = await set("a", "green");
    await listed?.keep(mesh.caller({ user: "bea" }));
    expect(document.get(KEY)).toEqual(newer);
  });
});

// The "fast-forward attack" on The Update Framework.
describe("a forgery with the highest version", () => {
  it("does not block later changes", async () => {
    const { forge, own, set } = await startMesh("a", "b");
    await forge(Number.MAX_SAFE_INTEGER);
    for (const colour of ["red", "green"]) await set("a", colour);
    expect(own("b")?.colour).toBe("green");
  });

  it("cannot be kept", async () => {
    const { forge, list, mesh } = await startMesh("a");
    await forge(Number.MAX_SAFE_INTEGER);
    await expect((await list("a"))[0]?.keep(mesh.caller())).rejects.toThrow("version is so high");
  });

  it("is removed without the genuine setting", async () => {
    const { document, forge, list, mesh, remove, set } = await startMesh("a");
    const genuine = await set("a", "red");
    await forge(Number.MAX_SAFE_INTEGER);
    const [, forgery] = await list("a");
    await expect(forgery?.remove?.(mesh.caller({ user: "monitor" }))).rejects.toThrow("Not allowed");
    await forgery?.remove?.(mesh.caller());
    expect(document.get(KEY)).toEqual(genuine);
    expect(remove).not.toHaveBeenCalled();
  });
});

describe("a lost edit", () => {
  async function afterSplit() {
    const home = await startMesh("a", "b");
    home.mesh.partition(["b"]);
    await home.set("a", "red");
    await home.set("b", "green");
    await home.set("b", "blue");
    home.mesh.heal();
    await home.settle();
    const [conflict] = await home.lamp("b").records.conflicts();
    async function resolve(action: "discard" | "restore", user = "ada") {
      await home.mesh.run(
        Promise.resolve(conflict?.[action]?.(home.mesh.caller({ at: "b", user }), undefined)),
      );
      await home.settle();
    }
    return { ...home, resolve };
  }

  it.each(["discard", "restore"] as const)("refuses to %s for a user who may not make it", async (action) => {
    const { mesh, resolve } = await afterSplit();
    mesh.users.setRights("bob", () => false);
    await expect(resolve(action, "bob")).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it("is among the signed records, so that a new password carries it over", async () => {
    const { list } = await afterSplit();
    expect((await list("b")).filter(({ isObsolete }) => isObsolete)).toMatchObject([
      { description: "red", isInEffect: false, remove: undefined },
    ]);
  });

  it("is listed if the winner arrives while it is being signed", async () => {
    const { lamp, mesh, set, settle } = await startMesh("a", "b");
    const { records } = lamp("a");
    const record = await records.sign({ version: 1, colour: "red" }, mesh.caller({ at: "a" }));
    await set("b", "green");
    await set("b", "blue");
    await mesh.run(records.keep(record));
    await settle();
    expect(await records.conflicts()).toMatchObject([{ lost: { description: "red" } }]);
  });
});

describe("a cautious edit", () => {
  it("is replaced by a node that cannot verify it", async () => {
    const { lamp, mesh, own, set } = await startMesh("a");
    for (const colour of ["red", "green"])
      await set("a", colour, {
        user: "bob",
        version: lamp("a").records.newVersion(KEY, { isCautious: true }),
      });
    mesh.users.removeAsStolen("bob");
    await mesh.add("b");
    await set("b", "blue", { version: lamp("b").records.newVersion(KEY) });
    expect(own("a")?.colour).toBe("blue");
  });
});

it("finds no conflict in the edit after two identical ones", async () => {
  const { lamp, mesh, set, settle } = await startMesh("a", "b");
  mesh.partition(["b"]);
  for (const at of "ab") await set(at, "red");
  mesh.heal();
  await settle();
  await set("a", "green");
  expect(await lamp("b").records.conflicts()).toEqual([]);
});
