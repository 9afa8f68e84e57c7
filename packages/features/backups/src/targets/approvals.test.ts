import { HOUR_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { addBackupTarget } from "../contract/index.ts";
import { targetsCollection } from "../records.ts";
import type { TargetSettings } from "./copy-target.ts";
import { TargetStore } from "./target-store.ts";
import { BUCKET, ID, startMesh } from "./targets.fixture.ts";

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
    const { addAsUser, approvedNodes, contextOf, node } = await start();
    await addAsUser();
    const listed = contextOf("b").documents.own.collection(targetsCollection).get(ID) ?? expect.unreachable();
    const { own } = contextOf("a").documents;
    await own.collection(targetsCollection).put(ID, listed);
    expect(await approvedNodes()).toEqual([node]);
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

  it("at the oldest other member in place of a standby that was removed", async () => {
    const { mesh, signed } = await withLateMember();
    await mesh.remove("a");
    expect(signed()).toEqual(["b", "c", "d"].map((name) => mesh.node(name).id));
  });

  it("at a newer standby once a user adds it again", async () => {
    const { addAsUser, copy, mesh, node } = await withLateMember();
    const { approvals } = mesh.peer("b").features.backups;
    mesh.crash("a");
    mesh.crash("c");
    await copy();
    await mesh.clock.advance(6 * HOUR_MS);
    await copy();
    expect(approvals.unusedStandbysOf({ id: ID, node })).toHaveLength(2);
    await addAsUser();
    expect(approvals.unusedStandbysOf({ id: ID, node })).toEqual([]);
  });

  it("only once if two requests add it at the same time", async () => {
    const { mesh, node } = await start();
    const add = () => mesh.begin(addBackupTarget, { ...BUCKET, node });
    await expect(mesh.run(Promise.all([add(), add()]))).rejects.toMatchObject({ code: "ALREADY_EXISTS" });
  });
});

describe("a node that joins the only node", () => {
  async function joinAfterAdding(settings: TargetSettings) {
    const { copy, mesh } = await startMesh("a");
    await mesh.call(addBackupTarget, { ...settings, node: mesh.node("a").id });
    await mesh.add("b", "c");
    await copy();
    return { mesh, ...mesh.peer("c").features.backups };
  }

  it("stands in for it at its server", async () => {
    const { approvals, mesh, targets } = await joinAfterAdding(BUCKET);
    mesh.crash("a");
    await mesh.clock.advance(60_000);
    expect(targets.standbyFor(ID, mesh.node("a").id, approvals.nodesOf(ID))).toBe(mesh.node("b").id);
  });

  it("cannot stand in for it at its folder", async () => {
    const { approvals, mesh } = await joinAfterAdding({ kind: "folder", place: "/mnt/usb" });
    expect(approvals.nodesOf(ID)).toEqual([mesh.node("a").id]);
  });
});

it("ranks a node with a backdated token's admission behind those that an admin has approved", async () => {
  const context = (await startMesh("a")).contextOf("a");
  const members = new Map([
    ["backdated", { issuedAt: "1", admittedBy: { kind: "join-token" } }],
    ["new", { issuedAt: "3", admittedBy: { kind: "authority" } }],
    ["old", { issuedAt: "2", admittedBy: { kind: "authority" } }],
  ]);
  const nodes = { ...context.nodes, all: () => [...members.keys()] };
  const store = new TargetStore({
    ...context,
    nodes,
    trust: { ...context.trust, view: { members } as never },
  });
  expect(store.substitutes()).toEqual(["old", "new", "backdated"]);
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

  it("refuses a folder on a network share", async () => {
    const { addAsUser, bucket } = await start();
    Object.assign(bucket.target, { isShare: true });
    await expect(addAsUser({ kind: "folder", place: "/mnt/nas" })).rejects.toThrow(
      "Create an emergency kit first",
    );
  });

  it("accepts a server again that it already has", async () => {
    const { add, addAsUser, kit } = await start();
    kit.recipients = () => ["a kit"];
    await add("a");
    kit.recipients = () => [];
    expect(await addAsUser({ ...BUCKET, targetPassword: "second-key" })).toMatchObject({
      target: { id: ID },
    });
  });
});
