import { hash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import { TestMesh } from "@pi-controller/feature/testing";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { addBackupTarget, keepBackupTarget, removeBackupTarget } from "../contract/index.ts";
import type { Listed } from "../directory.ts";
import { manifest } from "../manifest.ts";
import { removalsLoader } from "../modules.ts";
import { additionProcedures, removalProcedures } from "../procedures.ts";
import {
  approvalsCollection,
  HAND_OVER_TARGET,
  removalsCollection,
  retirementsCollection,
  targetsCollection,
} from "../records.ts";
import { Approvals } from "./approvals.ts";
import type { CopyTarget, TargetSettings } from "./copy-target.ts";
import { Targets, targetsFormat } from "./targets.ts";
// Preloaded, because the virtual clock does not wait for imports.
import "./removals.ts";
import "./shared-targets.ts";
import "./ssh-target.ts";
import "./takeover.ts";
import "./target-identity.ts";
import "./target-sync.ts";
import "./target-watch.ts";
import "./verify.ts";

const BUCKET = {
  kind: "s3",
  place: "https://s3.invalid/pis",
  userName: "id",
  targetPassword: "first-key",
} as const;
const ID = "01JAAAAAAAAAAAAAAAAAAAA900";
const FILES = ["backup-targets", "shared-backup-targets"];
const holdings = defineCollection({
  name: "held-backup-targets",
  backup: { omitted: "transient" },
  schema: z.object({ secretDigest: z.string(), proof: z.string() }),
});

/** The integration tests use real servers, which cannot run on a virtual clock. Backups are identified by their id's last digit. */
function fakeBucket() {
  const files = new Set<number>();
  const writes: number[] = [];
  const numberOf = (name: string) => Number(name.at(-5));
  const isTest = (name: string) => name.includes("-test-");
  let testFile: Uint8Array = new Uint8Array();
  const target: CopyTarget = {
    async write(_, content) {
      testFile = content;
    },
    async writeFile(name, { path }) {
      if (isTest(name)) testFile = readFileSync(path);
      else {
        files.add(numberOf(name));
        writes.push(numberOf(name));
      }
    },
    read: async () => testFile,
    list: async () => [],
    hashOf: async (name) => (isTest(name) ? hash("sha256", testFile) : ""),
    async sizeOf(name) {
      if (isTest(name)) return testFile.length;
      return files.has(numberOf(name)) ? 1 : undefined;
    },
    remove: async (name) => void files.delete(numberOf(name)),
    close: () => {},
  };
  return { files, target, writes };
}

async function startMesh(...names: string[]) {
  const alerts: string[] = [];
  const inherited: string[] = [];
  const bucket = fakeBucket();
  const kit = { recipients: () => ["a kit"] };
  const contexts = new Map<string, FeatureContext<typeof manifest>>();
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context, { node }) {
      contexts.set(node.name, context);
      const targets = new Targets({
        ...context,
        own: context.documents.own,
        documentOf: (id) => context.documents.node(id),
        files: { fetch: async () => "" },
        openTarget: async () => bucket.target,
        onInherited: (message) => void inherited.push(message),
        newId: () => ID,
        sign: (bytes) => Buffer.concat([Buffer.from(node.id), bytes]),
        onCopyFailed: (_, problem) => void alerts.push(problem),
      });
      const removals = removalsLoader({ ...context, targets });
      const approvals = new Approvals(context);
      const parts = { ...context, approvals, kit, maintenance: { checkSoon() {} }, removals, targets };
      const procedures = [...additionProcedures(parts), ...removalProcedures(parts)];
      return {
        backups: { approvals, procedures, removals, services: [targets, approvals, removals], targets },
      };
    },
  });
  await mesh.add(...names);
  const at = (name: string) => mesh.peer(name).features.backups.targets;
  const contextOf = (name: string) => contexts.get(name) ?? expect.unreachable();
  return {
    ...{ alerts, at, bucket, contextOf, inherited, kit, mesh },
    add: (name: string, settings: TargetSettings = BUCKET) => mesh.run(at(name).add(settings)),
    /** Gives every running node two passes, in which the mesh has these backups. */
    copy: async (...numbers: number[]) => {
      const backups = numbers.map(
        (number) => ({ id: `01J${number}AAAAAAAAAAAAAAAAAAA00${number}`, bytes: 1, sha256: "" }) as Listed,
      );
      const wanted = { backups, clusters: [], keep: 2, isDeleted: () => false };
      await mesh.clock.advance(60_000);
      for (const { node } of [...mesh.peers, ...mesh.peers])
        await mesh.run(at(node.name).copy(wanted, new AbortController().signal));
    },
    /** The nodes whose card has this text, once it is decrypted. */
    cardsWith: (text: string) =>
      [...contexts.keys()].filter((name) => {
        const { vault } = contextOf(name);
        return FILES.map((file) => join(mesh.node(name).directory, file)).some(
          (path) => existsSync(path) && vault.open(readFileSync(path, "utf8")).includes(text),
        );
      }),
  };
}

describe("a target on a server", () => {
  it("has its credentials on three nodes, of which one copies", async () => {
    const { add, at, bucket, cardsWith, copy } = await startMesh("a", "b", "c", "d", "e");
    await add("a");
    expect(cardsWith("first-key")).toHaveLength(3);
    await copy(1);
    expect(bucket.writes).toEqual([1]);
    expect(at("e").all()[0]?.standbyNames.toSorted()).toEqual(cardsWith("first-key").slice(1));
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

describe("a target counts for apps", () => {
  async function start() {
    const started = await startMesh("a", "b", "c");
    const { mesh } = started;
    const node = mesh.node("b").id;
    const approvedNodes = async () => {
      await mesh.clock.advance(1_000);
      const listings = mesh.peer("c").features.backups.approvals.listings();
      return listings.flatMap((each) => (each.isApproved ? [each.node] : []));
    };
    return {
      ...started,
      approvedNodes,
      node,
      addAsUser: () => mesh.call(addBackupTarget, { ...BUCKET, node }),
    };
  }

  it("only on the node on which a user has added it", async () => {
    const { addAsUser, approvedNodes, contextOf, mesh, node } = await start();
    await addAsUser();
    const listed = contextOf("b").documents.own.collection(targetsCollection).get(ID) ?? expect.unreachable();
    const { mesh: shared, own } = contextOf("a").documents;
    await own.collection(targetsCollection).put(ID, listed);
    expect(await approvedNodes()).toEqual([node]);
    const signed = shared.collection(approvalsCollection).get(ID) ?? expect.unreachable();
    await shared.collection(approvalsCollection).put(ID, { ...signed, node: mesh.node("a").id });
    expect(await approvedNodes()).toEqual([]);
  });

  async function withLateMember() {
    const started = await start();
    const { addAsUser, copy, mesh } = started;
    await addAsUser();
    await copy();
    await mesh.add("d", "e");
    const { approvals, targets } = mesh.peer("e").features.backups;
    const own = started.contextOf("b").documents.own.collection(targetsCollection);
    const listed = own.get(ID) ?? expect.unreachable();
    return { ...started, listed, own, signed: () => approvals.nodesOf(ID), targets };
  }

  it("only at the standbys that it had when a user added it", async () => {
    const { listed, mesh, node, own, signed, targets } = await withLateMember();
    await own.put(ID, { ...listed, standbys: [mesh.node("d").id, mesh.node("c").id] });
    await mesh.clock.advance(1_000);
    mesh.crash("b");
    await mesh.clock.advance(60_000);
    expect(targets.standbyFor(ID, node, signed())).toBe(mesh.node("c").id);
  });

  it("at no member that merely lists it while its node is down", async () => {
    const { contextOf, listed, mesh, node, signed, targets } = await withLateMember();
    await contextOf("d").documents.own.collection(targetsCollection).put(ID, listed);
    mesh.crash("b");
    await mesh.clock.advance(60_000);
    expect(targets.nodeOf(ID, signed())).toBe(node);
  });

  it("at a new standby once a user adds it again", async () => {
    const { addAsUser, copy, mesh } = await withLateMember();
    await mesh.remove("a");
    await mesh.remove("e");
    await copy();
    await addAsUser();
    expect(mesh.peer("b").features.backups.approvals.nodesOf(ID)).toContain(mesh.node("d").id);
  });

  it("once a user adds an unsigned one again", async () => {
    const { add, addAsUser, approvedNodes, node } = await start();
    await add("b");
    expect(await approvedNodes()).toEqual([]);
    await addAsUser();
    expect(await approvedNodes()).toEqual([node]);
    await expect(addAsUser()).rejects.toMatchObject({ code: "ALREADY_EXISTS" });
  });
});

describe("a mesh without a kit", () => {
  async function start() {
    const started = await startMesh("a");
    started.kit.recipients = () => [];
    const { mesh } = started;
    const addAsUser = (settings: TargetSettings) =>
      mesh.call(addBackupTarget, { ...settings, node: mesh.node("a").id });
    return { ...started, addAsUser };
  }

  it("refuses a new server", async () => {
    await expect((await start()).addAsUser(BUCKET)).rejects.toThrow("Create an emergency kit first");
  });

  it("accepts a folder", async () => {
    const { addAsUser } = await start();
    expect(await addAsUser({ kind: "folder", place: "/mnt/usb" })).toMatchObject({ target: { id: ID } });
  });

  it("accepts a server again that it already has", async () => {
    const { add, addAsUser } = await start();
    await add("a");
    expect(await addAsUser(BUCKET)).toMatchObject({ target: { id: ID } });
  });
});
