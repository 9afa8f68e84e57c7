import { describe, expect, it } from "vitest";
import { acquireWithin } from "./backend.ts";
import { type LockMesh, startLockMesh } from "./testing/lock-mesh.ts";

const writesOf = (mesh: LockMesh) => mesh.nodes.reduce((sum, { id }) => sum + mesh.disk(id).writes, 0);

describe("a lock", () => {
  it("has one holder at a time, and a higher token for each", async () => {
    const mesh = await startLockMesh(3);
    const first = await mesh.hold("a");
    expect(await mesh.acquire("b")).toBeUndefined();
    await mesh.release("c", first);
    expect((await mesh.hold("b")).token).toBeGreaterThan(first.token);
    expect(await mesh.renew("a", first)).toBeUndefined();
  });

  it("is acquired from any node in one round trip, with no disk write", async () => {
    const mesh = await startLockMesh(3, { links: { latencyMs: 10 } });
    for (const id of ["a", "b", "c"]) await mesh.release(id, await mesh.hold(id));
    await mesh.clock.advance(1_000);
    const writes = writesOf(mesh);
    for (const id of ["a", "b", "c", "a"]) {
      const startMs = mesh.clock.monotonic();
      const acquiring = mesh.at(id).acquirer.acquire({ name: "door", ttlMs: 10_000, holder: id, waitMs: 0 });
      const tookMs = acquiring.then(() => mesh.clock.monotonic() - startMs);
      expect(await mesh.run(tookMs)).toBeLessThan(25);
      await mesh.release(id, (await acquiring) ?? expect.unreachable());
      await mesh.clock.advance(300);
    }
    expect(writesOf(mesh)).toBe(writes);
  });

  it("causes no disk writes when it changes hands quickly after a long hold", async () => {
    const mesh = await startLockMesh(3);
    const long = await mesh.hold("a");
    await mesh.clock.advance(1_000);
    await mesh.release("a", long);
    await mesh.release("a", await mesh.hold("a"));
    await mesh.clock.advance(10);
    const writes = writesOf(mesh);
    for (let count = 0; count < 100; count++) await mesh.release("a", await mesh.hold("a"));
    expect(writesOf(mesh)).toBe(writes);
  });

  it("can be renewed through any node without a disk write, and expires otherwise", async () => {
    const mesh = await startLockMesh(3);
    const lease = await mesh.hold("a");
    await mesh.clock.advance(1_000);
    const writes = writesOf(mesh);
    for (const id of ["b", "c", "a"]) {
      await mesh.clock.advance(6_000);
      expect(await mesh.renew(id, lease)).toMatchObject({ token: lease.token });
    }
    expect(writesOf(mesh)).toBe(writes);
    await mesh.clock.advance(9_900);
    expect(await mesh.acquire("b")).toBeUndefined();
    await mesh.clock.advance(2_000);
    expect(await mesh.renew("a", lease)).toBeUndefined();
    expect(mesh.events.filter(({ type }) => type === "locks.lease.expired").map(({ data }) => data)).toEqual([
      { name: "door", holder: "a", token: lease.token },
    ]);
  });

  it("goes to a waiter as soon as it is released", async () => {
    const mesh = await startLockMesh(3);
    const lease = await mesh.hold("a");
    const waiting = mesh
      .at("b")
      .acquirer.acquire({ name: "door", ttlMs: 10_000, holder: "b", waitMs: 60_000 });
    await mesh.clock.advance(2_100);
    const releasedAtMs = mesh.clock.monotonic();
    await mesh.release("a", lease);
    expect(await mesh.run(waiting)).toBeDefined();
    expect(mesh.clock.monotonic() - releasedAtMs).toBeLessThan(50);
  });

  it("goes to exactly one of several nodes that request it concurrently", async () => {
    const mesh = await startLockMesh(5);
    const leases = await mesh.run(
      Promise.all(
        mesh.nodes.map(({ id }) =>
          mesh.at(id).acquirer.acquire({ name: "door", ttlMs: 10_000, holder: id, waitMs: 0 }),
        ),
      ),
    );
    expect(leases.filter((lease) => lease !== undefined)).toHaveLength(1);
    expect(mesh.set?.epoch).toBe(1);
  });

  it("is no longer waited for after the timeout, or once the caller aborts", async () => {
    const mesh = await startLockMesh(1);
    await mesh.hold("a");
    expect(await mesh.acquire("a", { waitMs: 2_500 })).toBeUndefined();
    const caller = new AbortController();
    mesh.clock.setTimer(() => caller.abort(new Error("left")), 500);
    await expect(mesh.acquire("a", { waitMs: 5_000, signal: caller.signal })).rejects.toThrow("left");
  });

  it("is neither granted nor renewed on the minority side of a partition", async () => {
    const mesh = await startLockMesh(3);
    const lease = await mesh.hold("a");
    mesh.cut(["a"], ["b", "c"]);
    await expect(mesh.renew("a", lease)).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await expect(mesh.acquire("a", { name: "other" })).rejects.toMatchObject({
      code: "UNAVAILABLE",
      details: { retryAfterMs: 1_000 },
    });
    await mesh.hold("b", { waitMs: 20_000 });
    expect(mesh.clock.monotonic()).toBeGreaterThan(lease.validUntilMs);
  });

  it("is denied within two rounds if a voter that granted it is cut off", async () => {
    const mesh = await startLockMesh(3);
    await mesh.release("a", await mesh.hold("a"));
    await mesh.stop("c");
    await mesh.hold("a", { ttlMs: 60_000 });
    await mesh.start("c");
    mesh.cut(["a"], ["b", "c"]);
    const startMs = mesh.clock.monotonic();
    expect(await mesh.acquire("b")).toBeUndefined();
    expect(mesh.clock.monotonic() - startMs).toBeLessThan(2.5 * mesh.timing.requestTimeoutMs);
  });

  it("is released if the grant arrives after the caller's deadline", async () => {
    const mesh = await startLockMesh(3, { links: { latencyMs: 500 } });
    await mesh.release("a", await mesh.hold("a"));
    const { acquirer, leases } = mesh.at("a");
    const backend = { acquire: acquirer.acquire.bind(acquirer), release: leases.release.bind(leases) };
    const request = { name: "door", ttlMs: 60_000, holder: "a", waitMs: 0 };
    const acquiring = acquireWithin(mesh.clock, 500, backend, request);
    await expect(mesh.run(acquiring)).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await mesh.clock.advance(5_000);
    expect(await mesh.acquire("b")).toBeDefined();
  });

  it("cannot be renewed once revoked, and stays blocked until its lease expires", async () => {
    const mesh = await startLockMesh(3);
    const lease = await mesh.hold("a");
    expect(await mesh.run(mesh.at("b").leases.revoke("door"))).toMatchObject({
      holder: "a",
      isRevoked: true,
    });
    expect(await mesh.renew("a", lease)).toBeUndefined();
    await mesh.hold("b", { waitMs: 20_000 });
    expect(mesh.clock.monotonic()).toBeGreaterThan(lease.validUntilMs);
  });

  it("is listed without its lease id", async () => {
    const mesh = await startLockMesh(3);
    const lease = await mesh.hold("a");
    await mesh.release("a", await mesh.hold("a", { name: "released" }));
    const { held } = await mesh.run(mesh.at("c").leases.read());
    expect(held).toMatchObject([{ name: "door", holder: "a", token: lease.token, isRevoked: false }]);
    expect(JSON.stringify(held)).not.toContain(lease.id);
  });
});

describe("a lock's note", () => {
  it("survives a crash of all voters until it expires", async () => {
    const mesh = await startLockMesh(3);
    const lease = await mesh.hold("a");
    await mesh.run(mesh.at("a").leases.setNote(lease, "started", 60_000));
    await mesh.run(mesh.at("a").leases.setNote(lease, "finished", 60_000));
    for (const id of mesh.voters) mesh.crash(id);
    for (const { id } of mesh.nodes) await mesh.start(id);
    expect(await mesh.hold("b", { waitMs: 20_000 })).toMatchObject({ note: "finished" });
    await mesh.clock.advance(60_000);
    expect((await mesh.hold("b")).note).toBeUndefined();
  });

  it("cannot be set by a former holder", async () => {
    const mesh = await startLockMesh(3);
    const lease = await mesh.hold("a");
    await mesh.hold("b", { waitMs: 20_000 });
    const setting = mesh.at("a").leases.setNote(lease, "late", 60_000);
    await expect(mesh.run(setting)).rejects.toMatchObject({ code: "ABORTED" });
  });
});

describe("a voter that restarts", () => {
  it("keeps the lease of a live holder, even if it is the only voter and crashed", async () => {
    const mesh = await startLockMesh(1);
    await mesh.release("a", await mesh.hold("a"));
    const lease = await mesh.hold("a");
    await mesh.clock.advance(300);
    mesh.crash("a");
    await mesh.start("a");
    expect(await mesh.renew("a", lease)).toMatchObject({ token: lease.token });
    expect(await mesh.acquire("a")).toBeUndefined();
  });

  it("waits for unrecorded leases to expire, then grants a higher token, even in 1970", async () => {
    const mesh = await startLockMesh(1);
    await mesh.release("a", await mesh.hold("a"));
    const lease = await mesh.hold("a");
    mesh.crash("a");
    mesh.node("a").clock.jumpTo(0);
    await mesh.start("a");
    await expect(mesh.acquire("a")).rejects.toThrow("Grants resume in 11 s");
    expect((await mesh.hold("a", { waitMs: 20_000 })).token).toBeGreaterThan(lease.token);
    expect(mesh.clock.monotonic()).toBeGreaterThan(lease.validUntilMs);
  });

  it("does not revive a lease that it has replaced", async () => {
    const mesh = await startLockMesh(1);
    const first = await mesh.hold("a");
    await mesh.clock.advance(1_000);
    await mesh.release("a", first);
    await mesh.hold("a");
    mesh.crash("a");
    await mesh.start("a");
    expect(await mesh.renew("a", first)).toBeUndefined();
  });

  it("grants locks immediately after a clean shutdown", async () => {
    const mesh = await startLockMesh(1);
    const lease = await mesh.hold("a");
    await mesh.stop("a");
    await mesh.start("a");
    expect(await mesh.acquire("a", { name: "other" })).toBeDefined();
    expect(await mesh.renew("a", lease)).toBeDefined();
  });

  it("adopts a lease granted while it was down, so that another voter can fail", async () => {
    const mesh = await startLockMesh(3);
    await mesh.release("a", await mesh.hold("a"));
    await mesh.stop("c");
    const lease = await mesh.hold("a");
    await mesh.start("c");
    await mesh.renew("a", lease);
    await mesh.clock.advance(100);
    mesh.crash("b");
    expect(await mesh.renew("a", lease)).toBeDefined();
  });

  it("does not adopt a lease that may have ended before its reply arrived", async () => {
    const mesh = await startLockMesh(3);
    await mesh.release("a", await mesh.hold("a"));
    await mesh.stop("c");
    const lease = await mesh.hold("a", { ttlMs: 1_000 });
    await mesh.clock.advance(10);
    await mesh.start("c");
    await mesh.run(mesh.at("a").voters());
    mesh.network.links.except({ from: mesh.node("c").id, to: mesh.node("a").id }, { latencyMs: 1_500 });
    expect(await mesh.renew("a", lease)).toBeDefined();
    await mesh.clock.advance(1_700);
    expect(mesh.at("c").promiseCount).toBe(0);
  });
});
