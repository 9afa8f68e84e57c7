import { describe, expect, it } from "vitest";
import type { Lease } from "./locks.ts";
import { type LockMesh, startLockMesh } from "./testing/lock-mesh.ts";

/** Renews through `a` every three seconds, and fails if the lease is lost. */
async function keep(mesh: LockMesh, lease: Lease, forMs: number): Promise<void> {
  for (let passedMs = 0; passedMs < forMs; passedMs += 3_000) {
    await mesh.clock.advance(3_000);
    expect(await mesh.renew("a", lease)).toMatchObject({ token: lease.token });
  }
}

const describeAt = (mesh: LockMesh, id: string) => mesh.run(mesh.at(id).voters());

describe("the first set of voters", () => {
  it("is not formed until a lock is used", async () => {
    const mesh = await startLockMesh(3);
    expect(await describeAt(mesh, "a")).toMatchObject({ epoch: 0, items: [] });
    expect(mesh.clock.pendingTimers).toBe(0);
    expect(mesh.nodes.map(({ id }) => mesh.disk(id).writes)).toEqual([0, 0, 0]);
  });

  it.each([
    [1, 1],
    [2, 1],
    [3, 3],
    [4, 3],
    [7, 5],
  ])("in a mesh of %i nodes has %i voters", async (size, voters) => {
    const mesh = await startLockMesh(size);
    await mesh.hold("a");
    expect(mesh.voters).toHaveLength(voters);
    const { summary, toleratedFailures } = await describeAt(mesh, "a");
    expect(toleratedFailures).toBe((voters - 1) / 2);
    expect(summary.includes("no failover")).toBe(size < 3);
  });

  it("can be formed while the founding node is down", async () => {
    const mesh = await startLockMesh(3);
    mesh.crash("a");
    expect(await mesh.acquire("b")).toBeDefined();
  });

  it.each([
    { left: ["a", "b"], right: ["c", "d", "e", "f", "g"], leftKnows: ["a", "b", "c"], rightKnows: undefined },
    { left: ["a", "d"], right: ["b", "c"], leftKnows: ["a", "b", "d"], rightKnows: ["a", "b", "c"] },
  ])("is formed on only one side of a partition, even if some of $right joined during it", async (sides) => {
    const { left, leftKnows, right, rightKnows } = sides;
    const mesh = await startLockMesh(left.length + right.length);
    for (const id of left) mesh.setMembers(id, leftKnows);
    for (const id of right) mesh.setMembers(id, rightKnows);
    mesh.cut(left, right);
    expect(await mesh.acquire("a")).toBeDefined();
    await expect(mesh.acquire("c")).rejects.toThrow(/needs more nodes.*: a/);
  });
});

describe("the set of voters", () => {
  it("grows with the mesh, and preserves leases and notes", async () => {
    const mesh = await startLockMesh(1);
    const lease = await mesh.hold("a");
    await mesh.run(mesh.at("a").leases.setNote(lease, "kept", 600_000));
    for (const size of [3, 5]) {
      await mesh.grow(2);
      await keep(mesh, lease, 18_000);
      expect(mesh.voters).toHaveLength(size);
    }
    mesh.crash("a");
    mesh.crash("b");
    const next = await mesh.hold("e", { waitMs: 20_000 });
    expect(next.token).toBeGreaterThan(lease.token);
    expect(next.note).toBe("kept");
  });

  it.each(["is down", "has a broken disk"])(
    "replaces a voter that %s, after a grace period",
    async (fate) => {
      const mesh = await startLockMesh(4, { timing: { replaceAfterMs: 30_000 } });
      await mesh.release("a", await mesh.hold("a"));
      const lost = mesh.voters.find((id) => id !== "a") ?? "";
      if (fate === "is down") mesh.crash(lost);
      else mesh.disk(lost).isBroken = true;
      const lease = await mesh.hold("a");
      await keep(mesh, lease, 27_000);
      expect(mesh.voters).toContain(lost);
      await keep(mesh, lease, 36_000);
      expect(mesh.voters).not.toContain(lost);
      expect(await describeAt(mesh, "a")).toMatchObject({ epoch: 2, toleratedFailures: 1 });
    },
  );

  it("shrinks to one when a voter leaves a mesh of three", async () => {
    const mesh = await startLockMesh(3);
    const lease = await mesh.hold("a");
    mesh.crash("c");
    for (const id of ["a", "b"]) mesh.setMembers(id, ["a", "b"]);
    await keep(mesh, lease, 18_000);
    expect(mesh.voters).toHaveLength(1);
  });

  it.each(["lost", "rolled back"])(
    "ignores a voter whose disk was %s until it has rejoined the set",
    async (fate) => {
      const mesh = await startLockMesh(3);
      await mesh.release("a", await mesh.hold("a"));
      await mesh.stop("b");
      const disk = mesh.disk("b");
      const earlier = new Map(fate === "lost" ? [] : disk.entries);
      await mesh.start("b");
      await mesh.stop("c");
      const lease = await mesh.hold("a", { ttlMs: 60_000 });
      await mesh.renew("a", lease);
      mesh.crash("b");
      disk.entries = earlier;
      await mesh.clock.advance(100);
      await mesh.start("b");
      await mesh.start("c");
      expect((await describeAt(mesh, "a")).items).toContainEqual({
        id: mesh.node("b").id,
        name: "b",
        state: "data lost",
      });
      expect(await mesh.acquire("c")).toBeUndefined();
      await mesh.clock.advance(20_000);
      expect(await describeAt(mesh, "a")).toMatchObject({ epoch: 2, toleratedFailures: 1 });
      expect((await mesh.hold("c", { waitMs: 60_000 })).token).toBeGreaterThan(lease.token);
      expect(mesh.clock.monotonic()).toBeGreaterThan(lease.validUntilMs);
    },
  );
});

describe("forcing a new set of voters", () => {
  it("is rejected while a majority is available", async () => {
    const mesh = await startLockMesh(3);
    await mesh.hold("a");
    mesh.crash("c");
    await expect(mesh.run(mesh.at("a").resetVoters())).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });

  it("resumes grants after the longest TTL, with higher tokens", async () => {
    const mesh = await startLockMesh(3, { timing: { maxTtlMs: 60_000 } });
    await mesh.release("a", await mesh.hold("a"));
    mesh.crash("a");
    mesh.node("b").clock.jumpTo(Date.UTC(2100, 0));
    const lease = await mesh.hold("b", { ttlMs: 60_000 });
    mesh.crash("b");
    mesh.crash("c");
    await mesh.start("a");
    expect((await describeAt(mesh, "a")).summary).toContain("pictl mesh locks reset-voters");
    expect(await mesh.run(mesh.at("a").resetVoters())).toMatchObject({ epoch: 2, isAvailable: false });
    mesh.crash("a");
    await mesh.start("a");
    expect((await mesh.hold("a", { waitMs: 70_000 })).token).toBeGreaterThan(lease.token);
    expect(mesh.clock.monotonic()).toBeGreaterThan(lease.validUntilMs);
    await mesh.start("b");
    await mesh.start("c");
    await mesh.clock.advance(40_000);
    expect(mesh.at("b").set).toMatchObject({ generation: 1 });
    expect(mesh.at("b").set?.resetAtMs).toBeGreaterThan(0);
    expect(mesh.voters).toEqual(["a", "b", "c"]);
  });
});

describe("the voters of a mesh at two sites", () => {
  it("move to the main site without ending a lease, and stay there while the link is cut", async () => {
    const mesh = await startLockMesh(5);
    const lease = await mesh.hold("a");
    expect(mesh.voters).toHaveLength(5);
    mesh.sites.set("b", "cabin").set("e", "cabin");
    await keep(mesh, lease, 30_000);
    expect(mesh.voters).toEqual(["a", "c", "d"]);
    const { epoch } = await describeAt(mesh, "a");
    mesh.cut(["a", "c", "d"], ["b", "e"]);
    await keep(mesh, lease, 180_000);
    expect(await describeAt(mesh, "a")).toMatchObject({ epoch, toleratedFailures: 1 });
  });

  it("include a remote node only while the main site lacks a third", async () => {
    const mesh = await startLockMesh(4);
    mesh.sites.set("d", "cabin");
    const lease = await mesh.hold("a");
    mesh.crash("c");
    await keep(mesh, lease, 180_000);
    expect(mesh.voters).toEqual(["a", "b", "d"]);
    await mesh.start("c");
    await keep(mesh, lease, 30_000);
    expect(mesh.voters).toEqual(["a", "b", "c"]);
  });
});
