import { MeshError, MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { restoreApp } from "../contract/index.ts";
import type { MeshTarget } from "../ports.ts";
import { AppMesh, idOf, wikiFiles } from "../testing/app-mesh.ts";
import { repositoriesOf } from "./listed-backups.ts";
import { type PlaceComponents, policyInEffect } from "./place.ts";

const WIKI = { files: wikiFiles(), node: idOf("a") };

/** The places that have a backup of the app, after time enough for one that is due. */
async function placesIn(mesh: AppMesh): Promise<string[]> {
  await mesh.clock.advance(15 * MINUTE_MS);
  const { documents } = mesh.node("a");
  const nodes = { all: () => ["a", "b", "c"].map(idOf) };
  return repositoriesOf({ documents, nodes } as unknown as PlaceComponents, "wiki")
    .filter(({ backups }) => backups.length > 0)
    .map(({ keeper, target }) => target ?? keeper)
    .toSorted();
}

describe("an app with default settings", () => {
  it("is backed up to the mesh's target", async () => {
    const mesh = await AppMesh.of();
    mesh.ports.targets.set("usb", idOf("b"));
    await mesh.up(WIKI);
    expect(await placesIn(mesh)).toEqual(["usb"]);
  });

  it("follows a target that is added later, and keeps its earlier backups", async () => {
    const mesh = await AppMesh.of(["a"]);
    await mesh.up(WIKI);
    expect(await placesIn(mesh)).toEqual([idOf("a")]);
    mesh.ports.targets.set("usb", idOf("a"));
    expect(await placesIn(mesh)).toEqual([idOf("a"), "usb"]);
    expect(await mesh.view()).toMatchObject({ backup: { target: "usb" }, backupRisks: [] });
  });

  it("is not sent to a target that a member only lists, until a user adds it", async () => {
    const mesh = await AppMesh.of();
    mesh.ports.targets.set("usb", idOf("c"));
    mesh.ports.unapprovedTargets.add("usb");
    await mesh.up(WIKI);
    expect(await placesIn(mesh)).toEqual([expect.not.stringMatching("usb")]);
    mesh.ports.unapprovedTargets.clear();
    expect(await placesIn(mesh)).toContain("usb");
  });

  it("is restored from a target that was added later", async () => {
    const mesh = await AppMesh.of();
    await mesh.up(WIKI);
    mesh.ports.targets.set("usb", idOf("c"));
    expect(await placesIn(mesh)).toEqual(["usb"]);
    mesh.powerOff("a");
    await mesh.clock.advance(MINUTE_MS);
    await mesh.succeed(restoreApp, { name: "wiki", node: idOf("b") }, { at: "b" });
    expect(mesh.serving()).toEqual(["b"]);
  });

  it("stays with the node of a target that vanishes", async () => {
    const mesh = await AppMesh.of();
    mesh.ports.targets.set("usb", idOf("c"));
    await mesh.up(WIKI);
    mesh.ports.targets.delete("usb");
    expect(await placesIn(mesh)).toEqual([idOf("c")]);
  });

  it("goes to another node once its own node's target is removed", async () => {
    const mesh = await AppMesh.of(["a", "b"]);
    mesh.ports.targets.set("usb", idOf("a"));
    await mesh.up(WIKI);
    mesh.ports.targets.delete("usb");
    expect(await placesIn(mesh)).toEqual([idOf("b")]);
    expect((await mesh.view()).backupRisks).toEqual([]);
  });

  it("leaves its own card when a second node joins", async () => {
    const mesh = await AppMesh.of(["a"]);
    await mesh.up(WIKI);
    await mesh.add("b");
    expect(await placesIn(mesh)).toEqual([idOf("b")]);
  });

  it("is backed up by the target's own node after a standby has failed at the first backup", async () => {
    const mesh = await AppMesh.of();
    await mesh.up(WIKI);
    mesh.ports.targets.set("nas", idOf("c"));
    const broken = vi.spyOn(mesh.ports.storages, "get").mockImplementation(() => {
      throw new MeshError("UNAVAILABLE", "The server is down");
    });
    expect(await placesIn(mesh)).toEqual([]);
    expect(broken).toHaveBeenCalled();
    broken.mockRestore();
    mesh.ports.upKeepers.add(idOf("c"));
    mesh.ports.targets.set("nas", idOf("b"));
    await mesh.backUp();
    expect(await placesIn(mesh)).toEqual(["nas"]);
  });

  it("goes to the keeper that a program has put into the policy that it read", async () => {
    const mesh = await AppMesh.of();
    mesh.ports.targets.set("usb", idOf("b"));
    await mesh.up(WIKI);
    const { backup } = await mesh.view();
    await mesh.up({ ...WIKI, backup: { ...backup, keep: 3 } });
    expect((await mesh.view()).backup).toMatchObject({ target: "usb", isAutomatic: true });
    await mesh.up({ ...WIKI, backup: { ...backup, keeper: idOf("c"), target: null } });
    expect(await placesIn(mesh)).toEqual([idOf("c")]);
  });

  it("returns to its repository after a standby has had the target", async () => {
    const mesh = await AppMesh.of();
    await mesh.up(WIKI);
    mesh.ports.targets.set("nas", idOf("b"));
    await placesIn(mesh);
    mesh.ports.targets.set("nas", idOf("c"));
    await mesh.backUp();
    mesh.ports.targets.set("nas", idOf("b"));
    await mesh.backUp();
    // The second one is the standby's.
    expect(await placesIn(mesh)).toEqual(["nas", "nas"]);
  });
});

it.each([
  ["a keeper", { keeper: idOf("b") }],
  ["no target", { target: null }],
])("the choice of %s outlasts a new target and a deployment, until it is withdrawn", async (_, backup) => {
  const mesh = await AppMesh.of(["a", "b"]);
  await mesh.up({ ...WIKI, backup });
  mesh.ports.targets.set("usb", idOf("a"));
  await mesh.up({ ...WIKI, backup: { keep: 3 } });
  expect(await placesIn(mesh)).toEqual([idOf("b")]);
  await mesh.up({ ...WIKI, backup: { isAutomatic: true } });
  expect(await placesIn(mesh)).toEqual([idOf("b"), "usb"]);
});

const drive = (id: string, node = "a"): MeshTarget => ({
  id,
  node,
  isApproved: true,
  isFolder: true,
  isOnSystemDisk: false,
});
const folder = (id: string, node = "a"): MeshTarget => ({ ...drive(id, node), isOnSystemDisk: true });
const unsigned = (id: string, node: string): MeshTarget => ({ ...drive(id, node), isApproved: false });
const automatic = { keeper: "b", target: null, isAutomatic: true };

it.each<[string, object, MeshTarget[], string | null]>([
  ["the oldest target", automatic, [drive("2"), drive("1")], "1"],
  [
    "the target of its plan rather than an older one",
    { ...automatic, target: "2" },
    [drive("2"), drive("1")],
    "2",
  ],
  ["a signed target rather than an older one", automatic, [unsigned("1", "b"), drive("2")], "2"],
  ["an unsigned drive of its own node", automatic, [unsigned("1", "a")], "1"],
  ["no unsigned server, even on its own node", automatic, [{ ...unsigned("1", "a"), isFolder: false }], null],
  ["the unsigned target of its plan", { ...automatic, target: "1" }, [unsigned("1", "b")], "1"],
  [
    "no other node that lists the target of its plan",
    { ...automatic, keeper: "gone", target: "1" },
    [unsigned("1", "b")],
    null,
  ],
  ["a drive rather than a folder on a card", automatic, [folder("1", "b"), drive("2")], "2"],
  ["another node rather than a folder on its own card", automatic, [folder("1")], null],
  ["the target, if 0.4.0 kept its backups on its own card", { keeper: "a", target: null }, [drive("1")], "1"],
  ["the other node that 0.4.0 stored", { keeper: "b", target: null }, [drive("1")], null],
  ["the target that 0.4.0 stored", { keeper: "a", target: "2" }, [drive("1"), drive("2")], "2"],
])("an app uses %s", (_, backup, targets, expected) => {
  const components = {
    documents: { node: () => ({ collection: () => ({ all: () => [] }) }) },
    nodes: { all: () => ["a", "b"], isAlive: () => true },
    ports: { backups: { targets: () => targets, substitutes: () => ["a", "b"] } },
  };
  const record = { name: "wiki", instances: [{ node: "a" }], backup };
  expect(
    policyInEffect(...([components, record] as unknown as Parameters<typeof policyInEffect>))?.target,
  ).toBe(expected);
});

it.each<[string, { down?: string; claimant?: string }, string]>([
  ["the first substitute", {}, "c"],
  ["no member that claims to have its repository", { claimant: "b" }, "c"],
  ["no later substitute while the first seems to be down", { down: "c", claimant: "b" }, "a"],
  ["the first substitute while that is down, once it has a repository", { down: "c", claimant: "c" }, "c"],
])("an app that was deployed on the only node is kept by %s", (_, { claimant, down }, expected) => {
  const record = { name: "wiki", instances: [{ node: "a" }], backup: { ...automatic, keeper: "a" } };
  const reportsOf = (node: string) => (node === claimant ? [{ app: "wiki", target: null }] : []);
  const components = {
    documents: { node: (node: string) => ({ collection: () => ({ all: () => reportsOf(node) }) }) },
    nodes: { all: () => ["a", "b", "c"], isAlive: (node: string) => node !== down },
    ports: { backups: { targets: () => [], substitutes: () => ["a", "c", "b"] } },
  };
  expect(
    policyInEffect(...([components, record] as unknown as Parameters<typeof policyInEffect>))?.keeper,
  ).toBe(expected);
});

it("an app leaves the folder on its own card that it was deployed with, once a second node has joined", () => {
  const backup = { ...automatic, keeper: "a", target: "1" };
  const record = { name: "wiki", instances: [{ node: "a" }], backup };
  const components = {
    documents: { node: () => ({ collection: () => ({ all: () => [] }) }) },
    nodes: { all: () => ["a", "b"], isAlive: () => true },
    ports: { backups: { targets: () => [folder("1")], substitutes: () => ["a", "b"] } },
  };
  expect(
    policyInEffect(...([components, record] as unknown as Parameters<typeof policyInEffect>)),
  ).toMatchObject({ keeper: "b", target: null });
});
