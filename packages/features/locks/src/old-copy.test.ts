import { describe, expect, it } from "vitest";
import { type LockMesh, startLockMesh } from "./testing/lock-mesh.ts";

const TTL_MS = 120_000;

/** Stops a node, copies its disk, and starts it again. @returns cuts its power and writes the copy back */
async function copyDisk(mesh: LockMesh, id: string): Promise<() => void> {
  const disk = mesh.disk(id);
  await mesh.stop(id);
  const copy = new Map(disk.entries);
  await mesh.start(id);
  await mesh.clock.advance(100);
  return () => {
    mesh.crash(id);
    disk.entries = copy;
  };
}

async function statesOf(mesh: LockMesh, at: string): Promise<Record<string, string>> {
  const { items } = await mesh.run(mesh.at(at).voters());
  return Object.fromEntries(items.map(({ name, state }) => [name, state]));
}

/** Only `a` and `b` have promised the lock. Then `b` goes back to a copy from before that. `b` and `c` are left off. */
async function forgottenLease(): Promise<LockMesh> {
  const mesh = await startLockMesh(3);
  await mesh.release("a", await mesh.hold("a"));
  const restore = await copyDisk(mesh, "b");
  await mesh.stop("c");
  await mesh.hold("a", { ttlMs: TTL_MS });
  await mesh.clock.advance(1_000);
  restore();
  return mesh;
}

describe("a voter at startup", () => {
  it("does not vote until it has caught up with the mesh", async () => {
    const mesh = await startLockMesh(3);
    await mesh.release("a", await mesh.hold("a"));
    await mesh.stop("b");
    await mesh.stop("c");
    await mesh.start("b", { catchUpMs: 15_000 });
    await expect(mesh.acquire("a")).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await mesh.clock.advance(15_000);
    expect(await mesh.acquire("a")).toBeDefined();
  });

  it("renews leases while catching up if it is the only voter", async () => {
    const mesh = await startLockMesh(1);
    const lease = await mesh.hold("a");
    await mesh.stop("a");
    await mesh.start("a", { catchUpMs: 15_000 });
    expect(await mesh.renew("a", lease)).toMatchObject({ token: lease.token });
  });

  it("remains a voter if its disk is intact", async () => {
    const mesh = await startLockMesh(3);
    await mesh.hold("a", { ttlMs: TTL_MS });
    for (const id of ["a", "b", "c"]) await mesh.stop(id);
    for (const id of ["a", "b", "c"]) await mesh.start(id, { catchUpMs: 1_000 });
    await mesh.clock.advance(60_000);
    expect(mesh.set).toMatchObject({ epoch: 1 });
    expect(await statesOf(mesh, "a")).toEqual({ a: "ready", b: "ready", c: "ready" });
  });
});

describe("a voter on an old copy of its disk", () => {
  it("checks with the other voters before voting, so that no lock is granted twice", async () => {
    const mesh = await forgottenLease();
    await mesh.start("b");
    await mesh.start("c");
    await mesh.clock.advance(100);
    mesh.crash("a");
    await expect(mesh.acquire("c")).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("is detected by another voter, even if that one has restarted", async () => {
    const mesh = await forgottenLease();
    await mesh.stop("a");
    for (const id of ["a", "b", "c"]) await mesh.start(id, { catchUpMs: 500 });
    await mesh.clock.advance(1_000);
    expect(await statesOf(mesh, "c")).toMatchObject({ b: "data lost" });
  });

  it("does not grant a lock twice if its card is a known copy and no other voter can tell", async () => {
    const mesh = await forgottenLease();
    mesh.crash("a");
    await mesh.start("b", { catchUpMs: 1_000 });
    await mesh.run(mesh.at("b").noteOldCopy());
    // The next run no longer knows that the card is a copy.
    mesh.crash("b");
    await mesh.start("b");
    await mesh.start("c");
    await expect(mesh.acquire("c")).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("rejoins the voter set, and stays in it if the copy is reported again", async () => {
    const mesh = await forgottenLease();
    await mesh.start("b");
    await mesh.start("c");
    await mesh.run(mesh.at("b").noteOldCopy());
    await mesh.clock.advance(20_000);
    await mesh.run(mesh.at("b").noteOldCopy());
    expect(await statesOf(mesh, "a")).toMatchObject({ b: "ready" });
    expect(await mesh.acquire("b")).toBeUndefined();
  });

  it("steps down if it was the only voter when copied and the set has since grown", async () => {
    const mesh = await startLockMesh(1);
    await mesh.release("a", await mesh.hold("a"));
    const restore = await copyDisk(mesh, "a");
    await mesh.grow(2);
    await mesh.clock.advance(20_000);
    await mesh.hold("b", { ttlMs: TTL_MS });
    restore();
    await mesh.start("a", { catchUpMs: 1_000 });
    expect(await mesh.acquire("a")).toBeUndefined();
    expect(await statesOf(mesh, "b")).toMatchObject({ a: "data lost" });
  });
});

describe("the only voter", () => {
  it("continues with higher tokens when its SD card is a copy", async () => {
    const mesh = await startLockMesh(1);
    await mesh.release("a", await mesh.hold("a"));
    const restore = await copyDisk(mesh, "a");
    const forgotten = await mesh.hold("a");
    await mesh.release("a", forgotten);
    restore();
    await mesh.start("a");
    await mesh.run(mesh.at("a").noteOldCopy());
    expect((await mesh.hold("a")).token).toBeGreaterThan(forgotten.token);
  });

  it("waits for the longest TTL when another node proves that it has lost votes", async () => {
    const mesh = await startLockMesh(2, { timing: { maxTtlMs: TTL_MS } });
    await mesh.release("a", await mesh.hold("a"));
    const [voter = ""] = mesh.voters;
    const other = voter === "a" ? "b" : "a";
    const restore = await copyDisk(mesh, voter);
    const lease = await mesh.hold(other, { ttlMs: TTL_MS });
    restore();
    await mesh.start(voter, { catchUpMs: 500 });
    const next = await mesh.hold(voter, { waitMs: 2 * TTL_MS });
    expect(mesh.clock.monotonic()).toBeGreaterThan(lease.validUntilMs);
    expect(next.token).toBeGreaterThan(lease.token);
    expect(await mesh.renew(other, next)).toBeDefined();
  });
});
