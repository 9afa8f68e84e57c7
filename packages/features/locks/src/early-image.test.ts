import { describe, expect, it } from "vitest";
import type { Lease } from "./locks.ts";
import { isNewer, voterSetsCollection } from "./protocol/voter-set.ts";
import { type LockMesh, startLockMesh } from "./testing/lock-mesh.ts";

const TTL_MS = 120_000;
const LONE_TTL_MS = 30_000;
const HISTORIES = ["after the others joined", "after the image, while alone", "before the image"] as const;

interface Split {
  readonly mesh: LockMesh;
  /** Of `door`, granted by the real mesh. */
  readonly real: Lease;
  /** Of `gate`, granted by `a` alone. */
  readonly lone: Lease;
}

/** Starts `a` from an image that it made while it was alone, out of reach of `b` and `c`. Both sides grant a lock. */
async function split(firstLock: (typeof HISTORIES)[number], seed = 1): Promise<Split> {
  const mesh = await startLockMesh(1, { seed });
  const [node, disk] = [mesh.node("a"), mesh.disk("a")];
  const useLock = async () => mesh.release("a", await mesh.hold("a"));
  if (firstLock === "before the image") await useLock();
  await mesh.stop("a");
  const entries = new Map(disk.entries);
  const restoreCard = node.copyCard();
  await mesh.start("a");
  if (firstLock === "after the image, while alone") await useLock();
  await mesh.grow(2);
  await mesh.clock.advance(20_000);
  const real = await mesh.hold("b", { ttlMs: TTL_MS });
  mesh.mergeDocuments();
  mesh.crash("a");
  disk.entries = entries;
  restoreCard();
  mesh.setMembers("a", ["a"]);
  mesh.cut(["a"], ["b", "c"]);
  await mesh.start("a");
  node.clock.jumpTo(node.clock.now() + 86_400_000);
  return { mesh, real, lone: await mesh.hold("a", { name: "gate", ttlMs: LONE_TTL_MS }) };
}

async function meet(mesh: LockMesh): Promise<void> {
  mesh.setMembers("a", undefined);
  mesh.network.healAll();
  mesh.mergeDocuments();
  await mesh.clock.advance(100);
}

describe.each(HISTORIES)(
  "a node restored from an early image rejoins a mesh whose first lock was used %s",
  (firstLock) => {
    it.each([1, 2, 3, 4])("invalidates only the restored node's leases (seed %i)", async (seed) => {
      const { lone, mesh, real } = await split(firstLock, seed);
      await meet(mesh);
      expect(await mesh.renew("a", lone)).toBeUndefined();
      await mesh.clock.advance(40_000);
      expect(await mesh.renew("a", real)).toMatchObject({ token: real.token });
      expect(await mesh.acquire("a")).toBeUndefined();
    });

    it("delays new grants until the restored node's leases have expired", async () => {
      const { lone, mesh } = await split(firstLock);
      await meet(mesh);
      const next = await mesh.hold("c", { name: "gate", waitMs: LONE_TTL_MS + 3_000 });
      expect(mesh.node("a").clock.monotonic()).toBeGreaterThan(lone.validUntilMs);
      expect(next.token).toBeGreaterThan(lone.token);
    });
  },
);

describe("a voter set that supersedes a conflicting set", () => {
  it("waits for the longest TTL if the other set's voters do not respond, even after a restart", async () => {
    const { mesh } = await split("after the others joined");
    mesh.crash("a");
    mesh.mergeDocuments();
    await mesh.clock.advance(20_000);
    for (const id of ["b", "c"]) await mesh.stop(id);
    for (const id of ["b", "c"]) await mesh.start(id);
    await expect(mesh.acquire("b", { name: "gate" })).rejects.toThrow(/Grants resume in 30\d s/);
    await mesh.clock.advance(mesh.timing.maxTtlMs + 30_000);
    expect(mesh.node("b").documents.mesh.collection(voterSetsCollection).all()).toHaveLength(1);
    expect(await mesh.acquire("b", { name: "gate" })).toBeDefined();
  });

  it.each([1, 2, 3, 4])("does not grant a lock that the other set has granted (seed %i)", async (seed) => {
    const mesh = await startLockMesh(6, { seed });
    const [left, right] = [
      ["a", "b", "c"],
      ["d", "e", "f"],
    ];
    for (const side of [left, right]) for (const id of side) mesh.setMembers(id, side);
    const leases = [await mesh.hold("a", { name: "a" }), await mesh.hold("d", { name: "d" })];
    const [lost] = isNewer(mesh.at("a").set, mesh.at("d").set) ? leases.toReversed() : leases;
    for (const { name } of mesh.nodes) mesh.setMembers(name, undefined);
    mesh.mergeDocuments();
    await mesh.hold("b", { name: lost?.name ?? "", waitMs: 15_000 });
    expect(mesh.clock.monotonic()).toBeGreaterThan(lost?.validUntilMs ?? Number.NaN);
  });
});
