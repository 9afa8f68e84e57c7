import type { Conflict } from "@pi-controller/feature/conflicts";
import { TEST_PASSWORD, TestMesh } from "@pi-controller/feature/testing";
import { expect, it, vi } from "vitest";
// The virtual clock does not wait for `import()`.
import "./conflict-list.ts";
import {
  discardConflict,
  getConflict,
  listConflicts,
  listProblems,
  restoreConflict,
} from "./contract/index.ts";
import { problemsFeature } from "./feature.ts";
import { manifest } from "./manifest.ts";
import "./problem-list.ts";

async function withConflict(fields: Partial<Conflict> = {}) {
  const restore = vi.fn(async () => {});
  const discard = vi.fn(async () => {});
  const conflict: Conflict = {
    kind: "view",
    key: "digest",
    lost: {
      description: "View hall",
      content: { title: "Hall", items: ["lamp", { heading: "Up" }], users: ["bob"] },
    },
    current: { description: "View hall", content: { title: "Hall", items: [], room: "attic" } },
    page: "views",
    right: { verb: "update", resource: "mesh" },
    restore,
    discard,
    ...fields,
  };
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const problems = problemsFeature(context, {
        sources: () => [problems.problems ?? {}],
        // A source that fails hides no other.
        conflictSources: () => [() => Promise.reject(new Error("Unreadable")), async () => [conflict]],
        deletions: async () => [],
        confirm: context.confirm,
        observeEvents: () => () => {},
        downtimeOf: () => undefined,
      });
      return { problems };
    },
  });
  await mesh.add("a", "b");
  const id = (await mesh.call(listConflicts, {})).items[0]?.id ?? "missing";
  return { discard, id, mesh, restore };
}

it("lists a conflict as one problem, whose key has its id", async () => {
  const { id, mesh } = await withConflict();
  const { items } = await mesh.call(listProblems, { all: false }, { at: "b" });
  expect(items).toMatchObject([{ key: `conflict ${id}`, title: "An edit was lost: View hall", nodes: [] }]);
});

it("compares only the fields of a conflict that differ", async () => {
  const { id, mesh } = await withConflict();
  expect((await mesh.call(getConflict, { id: id.toUpperCase() })).differences).toEqual([
    { field: "items", lost: "lamp, (heading: Up)", current: "none" },
    { field: "users", lost: "bob", current: "none" },
    { field: "room", lost: "none", current: "attic" },
  ]);
});

it("says that the secrets of a conflict differ, without their digests", async () => {
  const side = (secretDigest: string) => ({ description: "Channel", content: { secretDigest } });
  const { id, mesh } = await withConflict({ lost: side("aa"), current: side("bb") });
  expect((await mesh.call(getConflict, { id })).differences).toEqual([
    { field: "secret", lost: "set", current: "set to another value" },
  ]);
});

it("hides a conflict from a user without its right", async () => {
  const { id, mesh } = await withConflict();
  mesh.users.setRights("bob", ({ verb }) => verb === "get");
  expect((await mesh.call(listConflicts, {}, { user: "bob" })).items).toEqual([]);
  await expect(mesh.call(discardConflict, { id }, { user: "bob" })).rejects.toMatchObject({
    code: "NOT_FOUND",
  });
});

it("discards a lost edit without restoring it", async () => {
  const { discard, id, mesh, restore } = await withConflict();
  await mesh.call(discardConflict, { id });
  expect([discard.mock.calls.length, restore.mock.calls.length]).toEqual([1, 0]);
});

it("restores an edit of access only with the caller's password", async () => {
  const { id, mesh, restore } = await withConflict({ needsPassword: true });
  await expect(mesh.call(restoreConflict, { id })).rejects.toThrow("password: is required");
  await expect(mesh.call(restoreConflict, { id, password: "a wrong password" })).rejects.toMatchObject({
    code: "UNAUTHENTICATED",
  });
  expect(restore).not.toHaveBeenCalled();
  await mesh.call(restoreConflict, { id, password: TEST_PASSWORD });
  expect(restore).toHaveBeenCalledOnce();
});

it("gives the remedy for an edit that cannot be restored", async () => {
  const { id, mesh } = await withConflict({ restore: undefined, remedy: "Pair it again." });
  await expect(mesh.call(restoreConflict, { id })).rejects.toThrow(
    "This edit cannot be restored. Pair it again.",
  );
});
