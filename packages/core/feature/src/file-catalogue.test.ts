import { defineResource } from "@pi-controller/procedures/resource";
import { defineManifest, HOUR_MS, writableByOperators } from "@pi-controller/schema";
import { expect, it } from "vitest";
import * as z from "zod";
import { FileCatalogue } from "./file-catalogue.ts";
import { withResources } from "./resources/index.ts";
import { ForgedEdits, TestMesh } from "./testing/index.ts";

const programs = defineResource({
  kind: "programs",
  noun: "program",
  limit: 5,
  key: ["version", "file"],
  spec: z.strictObject({ version: z.string(), file: z.string(), sha256: z.string(), bytes: z.int() }),
  rights: { delete: { verb: "delete", resource: "programs", name: "version" } },
});
const manifest = defineManifest({ name: "programs", resources: { programs: writableByOperators } });
const key = { version: "1", file: "main" };
const program = { ...key, sha256: "a".repeat(64), bytes: 1 };

/** A mesh whose only node has listed the program, as bob. */
async function start() {
  const holders = new Set<string>();
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const { self } = context.nodes;
      const files = {
        holders: () => [...holders],
        keep: () => () => undefined,
        fetch: async () => String(holders.add(self).size),
        remove: async () => void holders.delete(self),
      };
      const catalogue = new FileCatalogue({ ...context, files }, programs, {});
      return { programs: withResources([catalogue.store], { catalogue, services: [catalogue] }) };
    },
  });
  await mesh.add("a");
  holders.add(mesh.node("a").id);
  const at = (name: string) => mesh.peer(name).features.programs.catalogue;
  await mesh.run(at("a").add(program, mesh.caller({ user: "bob" })));
  return { at, holders, mesh };
}

it("copies a file to two of the nodes that join later, and removes all copies with its version", async () => {
  const { at, holders, mesh } = await start();
  await mesh.add("b", "c", "d");
  await mesh.clock.advance(HOUR_MS);
  expect(holders.size).toBe(3);
  await mesh.run(at("a").deleteVersion("1", mesh.caller()));
  await mesh.clock.advance(1_000);
  expect(holders.size).toBe(0);
});

it("deletes no file of a version unless If-Match has the revision of each", async () => {
  const { at, mesh } = await start();
  await mesh.run(at("a").add({ ...program, file: "more" }, mesh.caller()));
  const revisions = at("a")
    .store.all()
    .map(({ revisionId }) => revisionId);
  const remove = (ifMatch: string[]) => mesh.run(at("a").deleteVersion("1", { ...mesh.caller(), ifMatch }));
  await expect(remove(revisions.slice(0, 1))).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  expect(at("a").all()).toHaveLength(2);
  await remove(revisions);
  expect(at("a").all()).toEqual([]);
});

it("lists a deletion only for users who may read its history", async () => {
  const { at, mesh } = await start();
  await mesh.run(at("a").deleteVersion("1", mesh.caller({ user: "bob" })));
  mesh.users.setRights("ann", ({ verb }) => verb !== "get");
  const listed = (user: string) =>
    mesh.peer("a").features.programs.deletions?.(mesh.caller({ user }).requester);
  expect(await listed("ada")).toMatchObject([{ key, undo: "programs.undo", deletedBy: "bob" }]);
  expect(await listed("ann")).toEqual([]);
});

it("does not confirm a file that no user has signed", async () => {
  const { at, mesh } = await start();
  const forger = new ForgedEdits(mesh.node("a"), "programs");
  await mesh.add("b");
  const forged = forger
    .all()
    .map((edit) =>
      forger.altered(edit, { id: "2/main", name: "2/main", content: { ...program, version: "2" } }),
    );
  await forger.put(...forged);
  await mesh.clock.advance(1_000);
  const views = (await at("b").views()).toSorted((one, other) => one.version.localeCompare(other.version));
  expect(views.map(({ confirmed, version }) => [version, confirmed])).toEqual([
    ["1", true],
    ["2", false],
  ]);
});

it("stops a file after its author's access was stolen, until another user adds it again", async () => {
  const { at, mesh } = await start();
  mesh.users.removeAsStolen("bob");
  expect(await at("a").confirmed()).toEqual([]);
  await mesh.run(at("a").add(program, mesh.caller()));
  expect(await at("a").confirmed()).toMatchObject([{ addedBy: "ada" }]);
});

it("lets a user delete a version with the right for that version alone", async () => {
  const { at, mesh } = await start();
  mesh.users.setRights("eve", ({ name, verb }) => verb === "delete" && name === "1");
  expect(await mesh.run(at("a").deleteVersion("1", mesh.caller({ user: "eve" })))).toBe(true);
});

it("refuses to undo a deletion once the file is gone", async () => {
  const { at, mesh } = await start();
  await mesh.run(at("a").deleteVersion("1", mesh.caller()));
  await expect(mesh.call(programs.procedures.undo, key)).rejects.toThrow("No node has its file");
});
