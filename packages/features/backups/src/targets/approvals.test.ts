import { describe, expect, it } from "vitest";
import { addBackupTarget } from "../contract/index.ts";
import { approvalsCollection, targetsCollection } from "../records.ts";
import type { TargetSettings } from "./copy-target.ts";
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
