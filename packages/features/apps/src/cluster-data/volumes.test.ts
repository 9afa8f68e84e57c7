import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { MeshError, MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { repositoriesOf } from "../backup/listed-backups.ts";
import {
  backUpVolume,
  deleteVolumeBackups,
  findVolumeBackups,
  listVolumeBackups,
  listVolumes,
  restoreVolume,
} from "../contract/index.ts";
import { hasVolumes } from "../names/firewall-ports.ts";
import { AppMesh, idOf } from "../testing/app-mesh.ts";
import { KIT_KEY } from "../testing/app-ports.ts";
// The virtual clock would not wait for their first import.
import "../node/keeper-service.ts";
import "./cluster-data-service.ts";
import "./kept-volumes.ts";
import "./own-volumes.ts";
import "./volume-requests.ts";

const name = "pvc-0a1b2c3d-1111-4222-8333-444455556666";
const SUCCESSOR = "pvc-0a1b2c3d-1111-4222-8333-777788889999";
const notes = (changes: object = {}) => ({
  ...{ name, namespace: "default", claim: "notes", path: "", pods: [], isInUse: false, content: "saved" },
  ...changes,
});

/** All nodes are in the cluster `home`, and a has a volume. */
async function start(members = ["a", "b"], volume = notes()): Promise<AppMesh> {
  const mesh = new AppMesh();
  for (const member of members) mesh.ports.clusters.set(idOf(member), "home");
  mesh.machine("a").volumes.push(volume);
  await mesh.add(...members);
  await mesh.clock.advance(6_000);
  return mesh;
}

const backupsIn = async (mesh: AppMesh) => {
  await mesh.clock.advance(25 * MINUTE_MS);
  return (await mesh.call(listVolumeBackups, { name })).items;
};
const problemsOf = (mesh: AppMesh) =>
  (mesh.peer("a").features.apps.problems?.current?.() ?? []).flatMap((each) =>
    "title" in each ? each.title : [],
  );

describe("a claim on a node's disk", () => {
  const UNSAVED = ["The volume default/notes in cluster home is not backed up"];
  async function problemsWith(claim: object, minutes = 11) {
    const mesh = await start();
    const createdAt = new Date(mesh.clock.now()).toISOString();
    mesh.ports.diskClaims = [
      { name: "notes", namespace: "default", path: "/srv", volume: "static", createdAt, ...claim },
    ];
    await mesh.clock.advance(minutes * MINUTE_MS);
    return problemsOf(mesh);
  }

  it("is a problem if its volume is static", async () => {
    expect(await problemsWith({})).toEqual(UNSAVED);
  });

  it("is no problem once it has the annotation", async () => {
    expect(await problemsWith({ annotations: { "pi-controller.io/backup": "false" } })).toEqual([]);
  });

  it("is no problem if a node backs it up", async () => {
    expect(await problemsWith({ volume: name }, 41)).toEqual([]);
  });

  it("is a problem if no node has found its local-path volume in half an hour", async () => {
    expect(await problemsWith({ volume: SUCCESSOR })).toEqual([]);
    expect(await problemsWith({ volume: SUCCESSOR }, 41)).toEqual(UNSAVED);
  });
});

describe("a volume of a user's own objects", () => {
  it("is backed up to another node without being asked, and then to the mesh's new target", async () => {
    const mesh = await start();
    expect(await backupsIn(mesh)).toMatchObject([{ keeper: idOf("b"), target: null }]);
    mesh.ports.targets.set("usb", idOf("a"));
    expect(await backupsIn(mesh)).toMatchObject([{ target: "usb" }, { target: null }]);
    expect(problemsOf(mesh)).toEqual([]);
  });

  it.each([
    ["annotation", { annotations: { "pi-controller.io/backup": "false" } }],
    ["app", { labels: { "apps.pi-controller.io/runtime": "kuma" } }],
  ])("is left out for its %s, also once no pod uses it", async (excludedBy, metadata) => {
    const mesh = await start(["a", "b"], notes({ isInUse: true }));
    mesh.ports.claims.set("default/notes", metadata);
    expect((await mesh.call(listVolumes, {})).items).toMatchObject([{ excludedBy }]);
    mesh.machine("a").volumes.splice(0, 1, notes());
    expect(await backupsIn(mesh)).toEqual([]);
  });

  it("is a problem while its backups are on its own card", async () => {
    const mesh = await start(["a"]);
    expect(await backupsIn(mesh)).toHaveLength(1);
    expect(problemsOf(mesh)).toEqual(["The backups of the volumes on a are on its own disk"]);
  });

  it("is a problem if its backup does not fit", async () => {
    const mesh = await start();
    mesh.machine("a").failures.set("startAppTask", new MeshError("RESOURCE_EXHAUSTED", "The drive is full"));
    expect(await backupsIn(mesh)).toEqual([]);
    expect(problemsOf(mesh)).toEqual(["The backup of the volume default/notes in cluster home failed"]);
  });

  it("has the firewall open the transfer port on its keeper", async () => {
    const mesh = await start();
    const { documents } = mesh.node("b");
    expect([hasVolumes(documents, [idOf("a")]), hasVolumes(documents, [idOf("b")])]).toEqual([true, false]);
  });

  it("is not restored while a pod uses it", async () => {
    const mesh = await start(["a", "b"], notes({ isInUse: true }));
    await mesh.succeed(backUpVolume, { name });
    await expect(mesh.call(restoreVolume, { name })).rejects.toThrow("A pod is using");
  });

  it("is restored into the new volume of its claim after it was deleted", async () => {
    const mesh = await start(["a", "b", "c"]);
    await mesh.succeed(backUpVolume, { name });
    mesh.machine("a").volumes.length = 0;
    await expect(mesh.call(restoreVolume, { name })).rejects.toThrow("no longer exists");
    mesh.machine("c").volumes.push(notes({ name: SUCCESSOR, content: "" }));
    await mesh.succeed(restoreVolume, { name });
    expect(mesh.machine("c").volumes).toMatchObject([{ content: "saved" }]);
  });

  it("is found on the target with the emergency kit, after the whole mesh was lost", async () => {
    const old = await start(["a"]);
    old.ports.targets.set("usb", idOf("a"));
    await old.succeed(backUpVolume, { name });
    const mesh = await AppMesh.after(old, ["a"]);
    const { items } = await mesh.call(findVolumeBackups, { node: idOf("a"), target: "usb", kitKey: KIT_KEY });
    expect(items).toMatchObject([{ name, claim: "notes", node: null, backedUpAt: expect.any(String) }]);
    mesh.ports.clusters.set(idOf("a"), "home");
    mesh.machine("a").volumes.push(notes({ name: SUCCESSOR, content: "" }));
    await mesh.succeed(restoreVolume, { name });
    expect(mesh.machine("a").volumes).toMatchObject([{ content: "saved" }]);
  });

  it("is found on another node with an admin's password, if the mesh had no kit", async () => {
    const old = await start(["a"]);
    old.ports.targets.set("usb", idOf("a"));
    await old.succeed(backUpVolume, { name });
    const mesh = await AppMesh.after(old, ["a", "b"]);
    const place = { node: idOf("b"), target: "usb" };
    await expect(mesh.call(findVolumeBackups, place)).rejects.toThrow("or your password");
    const { items } = await mesh.call(findVolumeBackups, { ...place, password: TEST_PASSWORD });
    expect(items).toMatchObject([{ name, claim: "notes" }]);
  });

  it("keeps its newer backups when those at a former place are deleted", async () => {
    const mesh = await start();
    await mesh.succeed(backUpVolume, { name });
    const repository = repositoriesOf(
      { documents: mesh.node("b").documents, nodes: { all: () => [idOf("b")] } } as never,
      name,
    )[0]?.id;
    mesh.ports.targets.set("usb", idOf("b"));
    expect(await backupsIn(mesh)).toHaveLength(2);
    await mesh.call(deleteVolumeBackups, { name, repository });
    expect(await backupsIn(mesh)).toMatchObject([{ target: "usb" }]);
  });

  it("leaves the list once it and its backups are deleted", async () => {
    const mesh = await start();
    await mesh.succeed(backUpVolume, { name });
    mesh.machine("a").volumes.length = 0;
    expect((await mesh.call(listVolumes, {})).items).toMatchObject([{ name, node: null }]);
    await mesh.call(deleteVolumeBackups, { name });
    await mesh.clock.advance(6_000);
    expect((await mesh.call(listVolumes, {})).items).toEqual([]);
  });
});
