import { hash } from "node:crypto";
import { mkdirSync, renameSync, rmdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { keepBackupTarget, removeBackupTarget } from "../contract/index.ts";
import {
  HAND_OVER_TARGET,
  removalsCollection,
  retirementsCollection,
  targetsCollection,
} from "../records.ts";
import type { TargetSettings } from "./copy-target.ts";
import { BUCKET, FILES, ID, startMesh } from "./targets.fixture.ts";
import { targetsFormat } from "./targets.ts";

const holdings = defineCollection({
  name: "held-backup-targets",
  backup: { omitted: "transient" },
  schema: z.object({ secretDigest: z.string(), proof: z.string() }),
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

  it.each(FILES)("keeps its credentials through a read error of %s", async (file) => {
    const { add, contextOf, at, bucket, copy, mesh } = await startMesh("a");
    await add("a");
    await contextOf("a").state.open("targets", targetsFormat).set(ID, BUCKET);
    const path = join(mesh.node("a").directory, file);
    renameSync(path, `${path}.away`);
    mkdirSync(path);
    await mesh.restart("a");
    await expect(copy(1)).rejects.toThrow(`cannot read its file ${file}`);
    rmdirSync(path);
    renameSync(`${path}.away`, path);
    await copy(1);
    expect([bucket.writes, at("a").all()]).toMatchObject([[1], [{ problem: null }]]);
  });

  it("is shared without a login if only the file of folders has it", async () => {
    const { bucket, contextOf, copy, mesh } = await startMesh("a", "b");
    const { documents, state } = contextOf("a");
    await state.open("targets", targetsFormat).set(ID, BUCKET);
    await documents.own.collection(targetsCollection).put(ID, {
      id: ID,
      kind: "s3",
      place: BUCKET.place,
      copies: [],
      clusterCopies: [],
      copiedAt: null,
      problem: null,
    });
    await mesh.restart("a");
    await copy();
    await mesh.remove("a");
    await mesh.restart("b");
    await copy(1);
    expect(bucket.writes).toEqual([1]);
  });

  it("leaves the file of folders once it is shared", async () => {
    const { add, contextOf, copy } = await startMesh("a", "b");
    await add("a");
    const file = contextOf("a").state.open("targets", targetsFormat);
    await file.set(ID, BUCKET);
    await copy();
    expect(file.all()).toEqual([]);
  });

  it.each(["its card", "a card from before it was shared"])(
    "stays removed when its node returns with %s",
    async (card) => {
      const { add, at, bucket, cardsWith, contextOf, copy, mesh } = await startMesh("a", "b", "c");
      await add("a");
      if (card !== "its card") await contextOf("a").state.open("targets", targetsFormat).set(ID, BUCKET);
      mesh.crash("a");
      await mesh.run(at("b").remove(ID));
      const file = join(mesh.node("a").directory, "shared-backup-targets");
      if (card !== "its card") for (const path of [file, `${file}.spare`]) rmSync(path);
      await mesh.start("a");
      await copy(1);
      expect([cardsWith("first-key"), bucket.writes, at("c").all()]).toEqual([[], [], []]);
    },
  );

  it("is no longer listed once it is removed, although its node is still down", async () => {
    const { add, at, copy, mesh } = await startMesh("a", "b");
    await add("a");
    await copy(1);
    mesh.crash("a");
    await copy(1);
    await mesh.run(at("b").remove(ID));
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
    expect(at("b").all()).toMatchObject([{ id: ID, nodeName: "a", copies: 1, problem: null }]);
  });

  it("has a fourth holder only while one has been down for six hours", async () => {
    const { add, cardsWith, copy, mesh } = await startMesh("a", "b", "c", "d", "e");
    await add("a");
    mesh.crash("a");
    await copy();
    expect(cardsWith("first-key")).toHaveLength(3);
    await mesh.clock.advance(6 * 3_600_000);
    await copy();
    expect(cardsWith("first-key")).toHaveLength(4);
    await mesh.start("a");
    await copy();
    expect(cardsWith("first-key")).toHaveLength(3);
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

describe("a member without a target's credentials", () => {
  async function withOutsiders() {
    const setup = await startMesh("a", "b", "c");
    await setup.add("a");
    await setup.mesh.add("x", "y", "z");
    const held = setup.mesh.node("a").documents.own.collection(holdings).all()[0] ?? expect.unreachable();
    async function handOver(id: string, settings: TargetSettings, to = "b"): Promise<string> {
      const { mesh } = setup;
      const named = { id, home: mesh.node(to).id, site: "" };
      const secret = { salt: "", settings, replaces: held.secretDigest };
      const secretDigest = hash("sha256", hash("sha256", canonicalJson({ ...named, secret })));
      const payload = Buffer.from(JSON.stringify({ record: { ...named, secretDigest }, secret }));
      const answer = mesh
        .peer("x")
        .network.request(mesh.node(to).id, HAND_OVER_TARGET, payload, { timeoutMs: 1_000 });
      return Buffer.from(await mesh.run(answer)).toString();
    }
    return { ...setup, handOver, held };
  }

  it("cannot change its address", async () => {
    const { handOver } = await withOutsiders();
    expect(await handOver(ID, { ...BUCKET, place: "https://other.invalid/pis" })).toBe("false");
  });

  it("cannot give another address its id on a node that does not hold it", async () => {
    const { handOver } = await withOutsiders();
    expect(await handOver(ID, { ...BUCKET, place: "https://other.invalid/pis" }, "y")).toBe("false");
  });

  it("cannot give a target of another kind its id and address", async () => {
    const { handOver, mesh } = await withOutsiders();
    const id = ID.replace("9", "8");
    const folder = { id, kind: "folder", place: BUCKET.place, copiedAt: null, problem: null } as const;
    const listed = mesh.node("b").documents.own.collection(targetsCollection);
    await listed.put(id, { ...folder, copies: [], clusterCopies: [] });
    expect(await handOver(id, BUCKET)).toBe("false");
  });

  it("has a target that it added in another node's name reported when it is revoked", async () => {
    const { copy, handOver, inherited, mesh } = await withOutsiders();
    await handOver(ID.replace("9", "8"), { ...BUCKET, place: "https://other.invalid/pis" });
    await copy();
    expect(inherited).toEqual([]);
    await mesh.remove("x");
    await copy();
    expect([...new Set(inherited.splice(0))]).toEqual([expect.stringContaining("other.invalid")]);
    await copy();
    expect(inherited).toEqual([]);
  });

  it("cannot hand over a folder", async () => {
    const { handOver } = await withOutsiders();
    await expect(handOver(ID.replace("9", "8"), { kind: "folder", place: "/mnt" })).rejects.toThrow(
      "secret.settings",
    );
  });

  it("neither gets them nor stops the copies by forging records", async () => {
    const { bucket, cardsWith, copy, held, mesh } = await withOutsiders();
    const { secretDigest } = held;
    for (const name of ["x", "y", "z"])
      await mesh.node(name).documents.own.collection(holdings).put(secretDigest, held);
    await mesh
      .node("x")
      .documents.mesh.collection(retirementsCollection)
      .put(secretDigest, { token: secretDigest });
    await copy();
    mesh.crash("a");
    await copy(1);
    expect([cardsWith("first-key"), bucket.writes]).toEqual([["a", "b", "c"], [1]]);
  });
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
        .map(
          (each) =>
            mesh.peer("c").features.backups.removals.loaded?.withPending(each).pending?.change ?? "kept",
        );
    };
    const remove = () => mesh.call(removeBackupTarget, { ...target, allowPending: true });
    return { cardsWith, listed, mesh, remove, target };
  }

  it("is refused without allowPending", async () => {
    const { mesh, target } = await start();
    await expect(mesh.call(removeBackupTarget, target)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("is pending until the node returns", async () => {
    const { cardsWith, listed, mesh, remove } = await start();
    await remove();
    expect(await listed()).toEqual(["delete"]);
    await mesh.start("b");
    expect([await listed(), cardsWith("/mnt/usb")]).toEqual([[], []]);
  });

  it("can be cancelled on another node", async () => {
    const { listed, mesh, remove, target } = await start();
    await remove();
    await listed();
    await mesh.call(keepBackupTarget, target, { at: "c" });
    await mesh.start("b");
    expect(await listed()).toEqual(["kept"]);
  });

  it("is carried out at once by a standby", async () => {
    const { cardsWith, listed, remove } = await start(BUCKET);
    await remove();
    expect([await listed(), cardsWith("first-key")]).toEqual([[], ["b"]]);
  });

  it("needs a user's signature", async () => {
    const { listed, mesh } = await start();
    const unsigned = {
      id: ID,
      isCancelled: false,
      savedAt: new Date(0).toISOString(),
      version: 1,
      signature: "none",
    };
    await mesh.run(mesh.node("a").documents.mesh.collection(removalsCollection).put(ID, unsigned));
    await mesh.start("b");
    expect(await listed()).toEqual(["kept"]);
  });
});
