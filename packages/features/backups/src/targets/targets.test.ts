import { applyAll, openedAt, restoreRequest, savedBy } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { describe, expect, it } from "vitest";
import { backupTargets, keepBackupTarget, removeBackupTarget } from "../contract/index.ts";
import type { TargetSettings } from "./copy-target.ts";
import { BUCKET, ID, startMesh } from "./targets.fixture.ts";

describeKind(backupTargets, async () => {
  const { mesh } = await startMesh("a", "b");
  const [node, other] = [mesh.node("a").id, mesh.node("b").id];
  const spec = {
    id: ID,
    node,
    kind: BUCKET.kind,
    place: BUCKET.place,
    standbys: [other],
    isApproved: true,
    login: BUCKET,
  };
  return { mesh, specs: [spec, { ...spec, standbys: [] }, { ...spec, isApproved: false }] };
});

it("refuses a stale revision when it removes a target that the store lacks", async () => {
  const { mesh } = await startMesh("a");
  const { store } = mesh.peer("a").features.backups;
  await expect(mesh.run(store.remove(ID, { ...mesh.caller(), ifMatch: ["stale"] }))).rejects.toMatchObject({
    reason: "STALE_REVISION",
  });
});

describe("a target on a server", () => {
  it("has its credentials on three nodes, of which one copies", async () => {
    const { add, at, bucket, cardsWith, copy } = await startMesh("a", "b", "c", "d", "e");
    await add("a");
    expect(cardsWith("first-key")).toHaveLength(3);
    await copy(1);
    expect(bucket.writes).toEqual([1]);
    expect(at("e").all()[0]?.standbyNames.toSorted()).toEqual(cardsWith("first-key").slice(1));
  });

  it("notes once that its bucket keeps deleted files, until it is added again", async () => {
    const { add, alerts, at, bucket, copy } = await startMesh("a");
    await add("a");
    await copy(1, 2);
    for (const number of [3, 4]) {
      bucket.versions.keptBecause = `Locked ${number}`;
      await copy(number - 1, number);
    }
    expect(at("a").atHome()).toMatchObject([{ versionsKept: "Locked 3", problem: null }]);
    expect({ alerts, files: [...bucket.files] }).toEqual({ alerts: [], files: [3, 4] });
    delete bucket.versions.keptBecause;
    await add("a");
    await copy(4, 5);
    expect(at("a").atHome()[0]).not.toHaveProperty("versionsKept");
  });

  it("stays in sync with the mesh's backups through an outage of its node", async () => {
    const { add, at, bucket, copy, mesh } = await startMesh("a", "b");
    await add("a");
    await copy(1, 2);
    mesh.crash("a");
    await copy(2, 3);
    expect([...bucket.files]).toEqual([2, 3]);
    expect(at("b").all()).toMatchObject([{ nodeName: "b", copies: 2, problem: null }]);
    await mesh.start("a");
    await copy(4, 5);
    expect([[...bucket.files], bucket.writes]).toEqual([
      [4, 5],
      [1, 2, 3, 4, 5],
    ]);
    expect(at("b").all()).toMatchObject([{ nodeName: "a", copies: 2 }]);
  });

  it("outlives the revocation of all its first holders without a failure", async () => {
    const { add, alerts, bucket, copy, mesh } = await startMesh("a");
    await add("a");
    await mesh.add("b", "c");
    await copy(1);
    await mesh.add("d");
    for (const name of ["a", "b", "c"]) {
      await mesh.remove(name);
      await copy(1);
    }
    await mesh.clock.advance(3_600_000);
    await copy(2, 3);
    expect([[...bucket.files], alerts]).toEqual([[2, 3], []]);
  });

  it("stays removed when its node returns", async () => {
    const { add, at, bucket, cardsWith, copy, mesh } = await startMesh("a", "b", "c");
    await add("a");
    mesh.crash("a");
    await mesh.call(removeBackupTarget, { id: ID, node: mesh.node("b").id });
    await mesh.start("a");
    await copy(1);
    expect([cardsWith("first-key"), bucket.writes, at("c").all()]).toEqual([[], [], []]);
  });

  it("is restored with its login from a backup", async () => {
    const { add, cardsWith, copy, mesh } = await startMesh("a", "b");
    await add("a");
    const [part = expect.unreachable()] = mesh.peer("b").features.backups.backupParts ?? [];
    const [saved, secrets] = [await savedBy(part), openedAt(mesh.node("b"))];
    await mesh.call(removeBackupTarget, { id: ID, node: mesh.node("a").id });
    await copy();
    const caller = { calls: mesh.peer("b").dispatcher, context: mesh.caller({ at: "b" }) };
    const request = restoreRequest(caller, { a: mesh.node("a").id }, { secrets });
    await mesh.run(applyAll((await part.compare?.(saved, request))?.differences));
    expect(cardsWith("first-key")).toEqual(["a", "b"]);
  });

  it("is no longer listed once it is removed, although its node is still down", async () => {
    const { add, at, copy, mesh } = await startMesh("a", "b");
    await add("a");
    await copy(1);
    mesh.crash("a");
    await copy(1);
    await mesh.call(removeBackupTarget, { id: ID, node: mesh.node("b").id });
    expect(at("b").all()).toEqual([]);
  });

  it.each([
    ["a", "b"],
    ["b", "a"],
  ])("gets new credentials on %s, which reach %s when it returns", async (up, down) => {
    const { add, at, cardsWith, copy, mesh } = await startMesh("a", "b");
    await add("a");
    mesh.crash(down);
    await copy(1);
    await add(up, { ...BUCKET, targetPassword: "second-key" });
    await mesh.start(down);
    await copy(1);
    expect([cardsWith("first-key"), cardsWith("second-key")]).toEqual([[], ["a", "b"]]);
    expect(at("b").all()).toMatchObject([{ id: ID, nodeName: up, copies: 1, problem: null }]);
  });

  it("names a standby for apps only while their keeper is down or revoked", async () => {
    const { add, at, copy, mesh } = await startMesh("a", "b", "c");
    await add("a");
    await copy();
    const keeper = mesh.node("a").id;
    const signed = [mesh.node("c").id];
    expect(at("b").standbyFor(ID, keeper, signed)).toBeUndefined();
    mesh.crash("a");
    await copy();
    expect(at("b").standbyFor(ID, keeper, signed)).toBe(mesh.node("c").id);
    await mesh.remove("a");
    expect(at("b").standbyFor(ID, keeper, signed)).toBe(mesh.node("b").id);
  });

  it("gives its credentials to no node for having come to its site later", async () => {
    const { add, cardsWith, copy, mesh } = await startMesh("a", "b", "c");
    await mesh.add(...["d", "e", "f", "g"].map((name) => ({ name, labels: { site: "cabin" } })));
    await add("d");
    await mesh.add(...["h", "i", "j", "k", "l", "m"].map((name) => ({ name, labels: { site: "cabin" } })));
    await mesh.remove(cardsWith("first-key").at(-1) ?? "");
    await copy();
    expect(cardsWith("first-key").filter((name) => name > "g")).toEqual([]);
  });

  it("prefers standbys at its own site", async () => {
    const { add, cardsWith, mesh } = await startMesh("a", "b", "c");
    await mesh.add(...["d", "e", "f", "g"].map((name) => ({ name, labels: { site: "cabin" } })));
    await add("a");
    expect(cardsWith("first-key")).toEqual(["a", "b", "c"]);
  });
});

it("reports a folder whose node is revoked, and does not copy to that path on another node", async () => {
  const { add, alerts, bucket, copy, mesh } = await startMesh("a", "b");
  await add("a", { kind: "folder", place: "/mnt/usb" });
  await copy();
  await mesh.remove("a");
  await copy(1);
  expect([alerts, bucket.writes]).toEqual([[expect.stringContaining("/mnt/usb gets no more backups")], []]);
});

describe("removing a target whose node is off", () => {
  async function start(settings: TargetSettings = { kind: "folder", place: "/mnt/usb" }) {
    const { add, at, cardsWith, copy, mesh } = await startMesh("a", "b", "c");
    await add("b", settings);
    await copy();
    mesh.crash("b");
    const target = { id: ID, node: mesh.node("b").id };
    const listed = async () => {
      await mesh.clock.advance(1_000);
      return at("c")
        .all()
        .map(({ pending }) => pending?.change ?? "kept");
    };
    const remove = () => mesh.call(removeBackupTarget, { ...target, allowPending: true });
    return { cardsWith, listed, mesh, remove, target };
  }

  it("is refused without allowPending", async () => {
    const { mesh, target } = await start();
    await expect(mesh.call(removeBackupTarget, target)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("is pending until the node returns", async () => {
    const { listed, mesh, remove } = await start();
    await remove();
    expect(await listed()).toEqual(["delete"]);
    await mesh.start("b");
    expect(await listed()).toEqual([]);
  });

  it("can be cancelled on another node", async () => {
    const { listed, mesh, remove, target } = await start();
    await remove();
    await listed();
    await mesh.call(keepBackupTarget, target, { at: "c" });
    await mesh.start("b");
    expect(await listed()).toEqual(["kept"]);
  });

  it("is carried out at once for a server", async () => {
    const { cardsWith, listed, remove } = await start(BUCKET);
    await remove();
    expect([await listed(), cardsWith("first-key")]).toEqual([[], ["b"]]);
  });
});
