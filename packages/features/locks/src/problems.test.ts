import { TestMesh } from "@pi-controller/feature/testing";
import { expect, it, vi } from "vitest";
import { acquireLock } from "./contract/index.ts";
import { LockEngine } from "./engine.ts";
import { locksFeature } from "./feature.ts";
import { manifest } from "./manifest.ts";
import { MemoryStorage } from "./testing/memory-storage.ts";

/** Two nodes, of which `a` is the only voter. */
async function start() {
  const storage = new MemoryStorage();
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context, { node }) => ({
      locks: locksFeature(
        context,
        { confirm: context.confirm, storage: node.name === "a" ? storage : new MemoryStorage() },
        { loadEngine: async () => LockEngine },
      ),
    }),
  });
  await mesh.add("a");
  await mesh.call(acquireLock, { name: "pump" });
  await mesh.add("b");
  await mesh.clock.advance(1_000);
  const problemsAt = async (name: string) => {
    await mesh.clock.advance(120_000);
    return mesh.peer(name).features.locks.problems?.current?.();
  };
  return { mesh, problemsAt, storage };
}

it("lists locks as unavailable while most voters are down", async () => {
  const { mesh, problemsAt } = await start();
  mesh.powerOff("a");
  expect(await problemsAt("b")).toMatchObject([
    { title: "Locks are unavailable", causes: [`node ${mesh.node("a").id}`] },
  ]);
  await mesh.start("a");
  expect(await problemsAt("b")).toEqual([]);
});

it("lists a voter that has lost its data until the voters are reset", async () => {
  const { mesh, problemsAt, storage } = await start();
  mesh.powerOff("a");
  storage.entries.clear();
  await mesh.start("a");
  expect(await problemsAt("a")).toMatchObject([{ title: "a cannot vote on locks" }]);
  await mesh.run(mesh.peer("a").features.locks.resetVoters());
  expect(await problemsAt("a")).toEqual([]);
});

it("lists a voter for as long as it cannot read its data", async () => {
  const { mesh, problemsAt, storage } = await start();
  const load = vi.spyOn(storage, "load").mockRejectedValue(new Error("EIO"));
  await mesh.restart("a");
  expect(await problemsAt("a")).toMatchObject([{ text: "It cannot read its file lock-voter." }]);
  load.mockRestore();
  expect(await problemsAt("a")).toEqual([]);
});
