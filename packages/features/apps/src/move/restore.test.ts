import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { bundleDigest, bundleSchema } from "../bundle.ts";
import { deleteApp, deployApp, inspectAppNode, listAppBackups, restoreApp } from "../contract/index.ts";
import { appRecordSchema } from "../records.ts";
import { AppMesh, idOf, WIKI, wikiFiles } from "../testing/app-mesh.ts";
import { KIT_KEY } from "../testing/app-ports.ts";
import type { Data } from "../testing/app-world.ts";

const ON_B = { ...WIKI, node: idOf("b") };

async function backedUpWiki(): Promise<{ mesh: AppMesh; saved: Data }> {
  const mesh = await AppMesh.withWiki();
  return { mesh, saved: await mesh.backUp() };
}

function expectRestoredOnB(mesh: AppMesh, saved: Data): void {
  expect(mesh.serving()).toEqual(["b"]);
  expect(mesh.data("b").filter(({ node }) => node === "a")).toEqual(saved);
}

describe("a restore", () => {
  it("runs the app on another node with the last backup's data and image", async () => {
    const { mesh, saved } = await backedUpWiki();
    mesh.world.push("wiki:1");
    mesh.powerOff("a");
    await mesh.succeed(restoreApp, ON_B);
    expectRestoredOnB(mesh, saved);
    expect(mesh.data("b").at(-1)?.image).toBe(saved[0]?.image);
    expect(mesh.eventTypes()).toContain("app.restored");
  });

  it("works after the app's node, on which it was signed, was removed from the mesh", async () => {
    const { mesh, saved } = await backedUpWiki();
    await mesh.remove("a");
    expect((await mesh.view()).problem).toContain("left the mesh");
    await mesh.succeed(restoreApp, ON_B);
    expectRestoredOnB(mesh, saved);
  });

  it("leaves the old backups listed under the name of their removed node", async () => {
    const { mesh } = await backedUpWiki();
    await mesh.backUp();
    await mesh.remove("a");
    await mesh.succeed(restoreApp, ON_B);
    await mesh.backUp();
    const { items } = await mesh.call(listAppBackups, WIKI);
    expect(items.map(({ formerName }) => formerName)).toEqual([undefined, "a", "a"]);
  });

  it("is refused while the app runs on another node", async () => {
    const { mesh } = await backedUpWiki();
    await expect(mesh.call(restoreApp, ON_B)).rejects.toThrow("is running on a");
  });

  it("brings back an older backup with its revision, and sets the current data aside", async () => {
    const { mesh, saved } = await backedUpWiki();
    await mesh.up({ files: wikiFiles("2") });
    const current = await mesh.backUp();
    const backup = (await mesh.call(listAppBackups, WIKI)).items[1]?.id;
    await mesh.succeed(restoreApp, { ...WIKI, node: idOf("a"), backup });
    expect([mesh.imageOn("a"), mesh.data("a").slice(0, saved.length)]).toEqual(["wiki:1", saved]);
    expect(mesh.kept("a").map((data) => data.slice(0, current.length))).toContainEqual(current);
    expect(await mesh.view()).toMatchObject({ revision: 1, state: "running", problem: null });
  });

  it("brings back an app that was deleted with its data", async () => {
    const { mesh, saved } = await backedUpWiki();
    await mesh.succeed(deleteApp, { ...WIKI, deleteData: true });
    await mesh.succeed(restoreApp, ON_B);
    expectRestoredOnB(mesh, saved);
  });

  it("needs only the target and the emergency kit's key when the keeper is lost too", async () => {
    const mesh = await AppMesh.of();
    mesh.ports.targets.set("nas", idOf("c"));
    await mesh.up({ files: wikiFiles(), node: idOf("a"), backup: { target: "nas" } });
    const saved = await mesh.backUp();
    for (const name of ["a", "c"]) await mesh.remove(name);
    mesh.ports.targets.set("nas", idOf("b"));
    await expect(mesh.call(restoreApp, { ...ON_B, target: "nas", key: "wrong" })).rejects.toThrow(
      "kit's key",
    );
    await mesh.succeed(restoreApp, { ...ON_B, target: "nas", key: KIT_KEY });
    expectRestoredOnB(mesh, saved);
  });

  it("takes an admin's password instead of the key in a mesh without a kit", async () => {
    const mesh = await AppMesh.of();
    mesh.ports.hasKit = false;
    mesh.ports.targets.set("nas", idOf("c"));
    await mesh.up({ files: wikiFiles(), node: idOf("a") });
    const saved = await mesh.backUp();
    for (const name of ["a", "c"]) await mesh.remove(name);
    mesh.ports.targets.set("nas", idOf("b"));
    await expect(mesh.call(restoreApp, { ...ON_B, target: "nas" })).rejects.toThrow("your password");
    await mesh.succeed(restoreApp, { ...ON_B, target: "nas", password: TEST_PASSWORD });
    expectRestoredOnB(mesh, saved);
  });

  it("gives the kit's key to the keeper in the signed record, and not to a member that lists the target", async () => {
    const mesh = await AppMesh.of(["a", "b", "c", "other"]);
    mesh.ports.targets.set("nas", idOf("c"));
    await mesh.up({ files: wikiFiles(), node: idOf("a"), backup: { target: "nas" } });
    await mesh.backUp();
    mesh.powerOff("a");
    mesh.ports.targets.set("nas", idOf("other"));
    await mesh.call(restoreApp, { ...ON_B, target: "nas", key: KIT_KEY });
    expect(mesh.operations().plans("apps.restore")[0]?.plan.steps[0]?.input).toMatchObject({
      keeper: idOf("c"),
    });
  });

  it("uses the backup that a target's standby took while the keeper was down", async () => {
    const mesh = await AppMesh.of();
    mesh.ports.targets.set("nas", idOf("c"));
    await mesh.up({ files: wikiFiles(), node: idOf("a"), backup: { target: "nas" } });
    await mesh.backUp();
    mesh.powerOff("c");
    mesh.ports.targets.set("nas", idOf("b"));
    const saved = await mesh.backUp();
    mesh.powerOff("a");
    await mesh.succeed(restoreApp, ON_B);
    expectRestoredOnB(mesh, saved);
  });

  it.each(["files", "files and record"])("refuses a backup whose %s the keeper has forged", async (what) => {
    const { mesh } = await backedUpWiki();
    mesh.powerOff("a");
    for (const snapshot of [...mesh.world.repositories.values()].flat()) {
      const bundle = { ...bundleSchema.parse(snapshot.bundle), files: wikiFiles("2") };
      const record = appRecordSchema.parse(snapshot.record);
      const digest = what === "files" ? record.revision.digest : bundleDigest(bundle);
      const text = Reflect.get(record.edit, "text") as string;
      const edit = { ...record.edit, text: text.replace(record.revision.digest, digest) };
      Object.assign(snapshot, { bundle, record: { ...record, edit } });
    }
    expect((await mesh.operate(restoreApp, ON_B)).problem?.message).toMatch(
      /do not match|no valid signature/,
    );
    expect(mesh.machine("b").calls).not.toContain("install");
  });
});

describe("the old node", () => {
  it("does not start its copy when it boots, and lists the data as kept", async () => {
    const { mesh } = await backedUpWiki();
    mesh.powerOff("a");
    const [data, { starts }] = [mesh.data("a"), mesh.machine("a")];
    await mesh.succeed(restoreApp, ON_B);
    await mesh.start("a", { catchUpMs: 20_000 });
    await mesh.clock.advance(3 * MINUTE_MS);
    expect([mesh.serving(), mesh.machine("a").starts, mesh.data("a")]).toEqual([["b"], starts, data]);
    expect((await mesh.call(inspectAppNode, { node: idOf("a") })).keptData).toMatchObject([
      { reason: "relocation" },
    ]);
  });

  it("stops its copy as soon as it hears a member again", async () => {
    const { mesh } = await backedUpWiki();
    mesh.partition(["a"]);
    await mesh.succeed(restoreApp, ON_B, { at: "b" });
    mesh.heal();
    await mesh.clock.advance(2_000);
    expect([mesh.serving(), mesh.ports.announcements.size]).toEqual([["b"], 1]);
    expect(mesh.eventTypes()).toContain("app.fenced");
  });

  it("stops its copy before the new one starts, if it returns during the restore", async () => {
    const { mesh } = await backedUpWiki();
    mesh.machine("b").durations.set("restore", MINUTE_MS);
    mesh.powerOff("a");
    const restore = await mesh.call(restoreApp, ON_B);
    await mesh.start("a");
    const counts = new Set<number>();
    mesh.world.onStep = () => counts.add(mesh.serving().length);
    await mesh.finish(restore);
    expect([mesh.serving(), Math.max(...counts)]).toEqual([["b"], 1]);
  });

  it.each(["before", "after"])(
    "leaves one copy if it is updated in a partition %s the restore",
    async (when) => {
      const { mesh } = await backedUpWiki();
      mesh.partition(["a"]);
      const update = () => mesh.succeed(deployApp, { ...WIKI, files: wikiFiles("2") }, { at: "a" });
      if (when === "before") await update();
      await mesh.succeed(restoreApp, ON_B, { at: "b" });
      if (when === "after") await update();
      mesh.heal();
      await mesh.clock.advance(MINUTE_MS);
      expect(mesh.serving()).toEqual([when === "before" ? "b" : "a"]);
      expect(new Set([...mesh.data("a"), ...mesh.data("b")])).toEqual(new Set(mesh.world.writes));
    },
  );
});
