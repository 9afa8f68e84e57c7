import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { HOUR_MS, MeshError, MINUTE_MS } from "@pi-controller/schema";
import { issueAppCertificate } from "@pi-controller/trust/app-certificates";
import { describe, expect, it } from "vitest";
import {
  certifyApp,
  deployApp,
  getAppHistory,
  startApp,
  stopApp,
  undoApp,
  updateApp,
} from "../contract/index.ts";
import { readRevision } from "../node-procedures.ts";
import { AppMesh, idOf, WIKI, wikiFiles } from "../testing/app-mesh.ts";

const BROKEN = { ...WIKI, files: wikiFiles("broken") };

function imagesIn(mesh: AppMesh, node = "a"): string[] {
  return [...new Set(mesh.data(node).map(({ image }) => image.name))];
}

async function updatedWiki(): Promise<AppMesh> {
  const mesh = await AppMesh.withWiki();
  await mesh.up({ files: wikiFiles("2") });
  return mesh;
}

async function wikiOnTwoNodes(): Promise<AppMesh> {
  const mesh = await AppMesh.of(["a", "b"].map((name) => ({ name, labels: { room: "garden" } })));
  await mesh.up({ files: wikiFiles(), labels: "room=garden" });
  return mesh;
}

it("lists an app's changes on every node, newest first, without the contents of its files", async () => {
  const mesh = await updatedWiki();
  const { digest } = mesh.record()?.revision ?? {};
  await mesh.call(stopApp, WIKI);
  const { items } = await mesh.call(getAppHistory, WIKI, { at: "b" });
  expect(items.map(({ spec, state }) => [state, spec?.["state"], spec?.["files"] === digest])).toEqual([
    ["current", "stopped", true],
    ["replaced", "running", true],
    ["replaced", "running", false],
  ]);
});

describe("an update", () => {
  it("keeps the data, and only the latest saved copy of it", async () => {
    const mesh = await updatedWiki();
    await mesh.up({ files: wikiFiles("1") });
    expect(mesh.data("a")).toEqual(mesh.world.writes);
    expect(mesh.machine("a").apps.get("wiki")?.kept.size).toBe(1);
  });

  it("goes back with its data if the app does not become healthy", async () => {
    const mesh = await AppMesh.withWiki();
    const record = mesh.record();
    expect(await mesh.operate(deployApp, BROKEN)).toMatchObject({ state: "failed" });
    expect([mesh.serving(), imagesIn(mesh)]).toEqual([["a"], ["wiki:1"]]);
    expect(mesh.data("a")).toEqual(mesh.world.writes.filter(({ image }) => !image.isBroken));
    expect(mesh.record()?.revision).toEqual(record?.revision);
    expect(mesh.eventTypes()).toEqual(["app.deployed", "app.rolled-back"]);
  });

  it("goes back to the old image when its tag now points to a broken one", async () => {
    const mesh = await AppMesh.withWiki();
    mesh.world.push("wiki:1", { isBroken: true });
    expect(await mesh.operate(updateApp, WIKI)).toMatchObject({ state: "failed" });
    expect(mesh.data("a").some(({ image }) => image.isBroken)).toBe(false);
    expect(await mesh.view()).toMatchObject({ state: "running" });
  });

  it("takes an image that was built again on a node with containerd's image store", async () => {
    const mesh = await AppMesh.withWiki();
    // That store gives every image a digest, which is also its id.
    const digest = `sha256:${"b".repeat(64)}`;
    const built = { name: "wiki:1", id: digest, digest, isBroken: false };
    mesh.world.registry.delete(built.name);
    mesh.machine("a").images.set(built.name, built).set(built.id, built);
    await mesh.succeed(updateApp, WIKI);
    expect(mesh.machine("a").apps.get("wiki")?.installation?.imageIds.web).toBe(digest);
  });

  it("stops at the first node on which it fails", async () => {
    const mesh = await wikiOnTwoNodes();
    await mesh.operate(deployApp, BROKEN);
    expect([imagesIn(mesh, "a"), imagesIn(mesh, "b")]).toEqual([["wiki:1"], ["wiki:1"]]);
    expect(mesh.machine("b").starts).toBe(1);
  });

  it("can be undone after it has failed on its second node", async () => {
    const mesh = await wikiOnTwoNodes();
    mesh.machine("b").failures.set("save", new MeshError("RESOURCE_EXHAUSTED", "No free disk space"));
    await mesh.operate(deployApp, { ...WIKI, files: wikiFiles("2") });
    expect((await mesh.view()).problem).toContain("b runs revision 1");
    await mesh.succeed(undoApp, WIKI);
    expect([imagesIn(mesh, "a"), imagesIn(mesh, "b")]).toEqual([["wiki:1"], ["wiki:1"]]);
    expect(await mesh.view()).toMatchObject({
      state: "running",
      instances: [{ problem: null }, { problem: null }],
    });
  });

  it.each(["restart", "crash"])("goes on after a %s of the peer", async (how) => {
    const mesh = await AppMesh.withWiki();
    mesh.machine("a").durations.set("save", 10_000);
    const update = await mesh.call(deployApp, { ...WIKI, files: wikiFiles("2") }, { at: "c" });
    await mesh.until(() => mesh.machine("a").calls.includes("save"));
    if (how === "crash") mesh.crash("a");
    else await mesh.stop("a");
    await mesh.start("a");
    expect(await mesh.finish(update, "c")).toMatchObject({ state: "done" });
  });

  it("reports why it cannot go back, and goes back once it can", async () => {
    const mesh = await AppMesh.withWiki();
    const { failures } = mesh.machine("a");
    failures.set("activate", new MeshError("INTERNAL", "Read-only file system"));
    await mesh.operate(deployApp, BROKEN);
    await mesh.clock.advance(MINUTE_MS);
    expect(await mesh.view()).toMatchObject({
      state: "unhealthy",
      problem: expect.stringContaining("Read-only"),
    });
    failures.clear();
    await mesh.clock.advance(MINUTE_MS);
    expect([mesh.serving(), imagesIn(mesh)]).toEqual([["a"], ["wiki:1"]]);
  });

  it("does not start a stopped app", async () => {
    const mesh = await AppMesh.withWiki();
    await mesh.call(stopApp, WIKI);
    mesh.world.push("wiki:1");
    await mesh.succeed(updateApp, WIKI);
    expect(mesh.serving()).toEqual([]);
    await mesh.call(startApp, WIKI);
    await mesh.clock.advance(5_000);
    expect(mesh.serving()).toEqual(["a"]);
  });

  it("is refused while another operation changes the app", async () => {
    const mesh = await AppMesh.withWiki();
    mesh.machine("a").durations.set("save", MINUTE_MS);
    const first = await mesh.call(deployApp, { ...WIKI, files: wikiFiles("2") });
    await expect(mesh.call(deployApp, BROKEN, { at: "b" })).rejects.toMatchObject({ code: "ABORTED" });
    await expect(mesh.call(stopApp, WIKI, { at: "b" })).rejects.toMatchObject({ code: "ABORTED" });
    expect(await mesh.finish(first)).toMatchObject({ state: "done" });
  });

  it("runs once if two nodes take a request at the same moment", async () => {
    const mesh = await AppMesh.withWiki();
    const requests = ["b", "c"].map((at) =>
      mesh.begin(deployApp, { ...WIKI, files: wikiFiles("2") }, { at }),
    );
    await mesh.run(Promise.allSettled(requests));
    await mesh.clock.advance(MINUTE_MS);
    expect(await mesh.view()).toMatchObject({ state: "running", revision: 2, operation: null });
    expect(mesh.machine("a").starts).toBe(2);
  });
});

describe("an undo", () => {
  it("brings back the previous revision and its data, and sets the current data aside", async () => {
    const mesh = await updatedWiki();
    const current = mesh.data("a");
    await mesh.succeed(undoApp, WIKI);
    expect(imagesIn(mesh)).toEqual(["wiki:1"]);
    const kept = [...mesh.machine("a").folderOf("wiki").kept.values()];
    expect(kept.find(({ reason }) => reason === "undo")?.data).toEqual(expect.arrayContaining([...current]));
  });

  it("is itself undone by a second one", async () => {
    const mesh = await updatedWiki();
    const current = mesh.data("a");
    await mesh.succeed(undoApp, WIKI);
    await mesh.succeed(undoApp, WIKI);
    expect([mesh.imageOn("a"), mesh.data("a").slice(0, current.length)]).toEqual(["wiki:2", current]);
  });

  it("keeps the current data if asked to", async () => {
    const mesh = await updatedWiki();
    await mesh.succeed(undoApp, { ...WIKI, keepData: true });
    expect(mesh.imageOn("a")).toBe("wiki:1");
    expect(mesh.data("a")).toEqual(mesh.world.writes);
  });

  it("asks what to do with the data once the change is more than an hour old", async () => {
    const mesh = await updatedWiki();
    await mesh.clock.advance(HOUR_MS);
    await expect(mesh.call(undoApp, WIKI, { at: "b" })).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      details: { fields: [{ field: "keepData" }] },
    });
    expect([mesh.imageOn("a"), mesh.data("a")]).toEqual(["wiki:2", mesh.world.writes]);
  });

  it("takes the data of an old change back if told to, and then redoes the change unasked", async () => {
    const mesh = await updatedWiki();
    await mesh.clock.advance(HOUR_MS);
    await mesh.succeed(undoApp, { ...WIKI, keepData: false });
    expect(imagesIn(mesh)).toEqual(["wiki:1"]);
    await mesh.succeed(undoApp, WIKI);
    expect(mesh.imageOn("a")).toBe("wiki:2");
  });

  it("brings back the old image of a tag, without the registry", async () => {
    const mesh = await AppMesh.withWiki();
    const old = mesh.data("a")[0]?.image;
    const pushed = mesh.world.push("wiki:1");
    await mesh.succeed(updateApp, WIKI);
    expect(mesh.data("a").at(-1)?.image).toBe(pushed);
    mesh.world.isRegistryUp = false;
    await mesh.succeed(undoApp, WIKI);
    expect(mesh.data("a").at(-1)?.image).toBe(old);
  });

  it("needs no registry after a later update has failed", async () => {
    const mesh = await updatedWiki();
    await mesh.operate(deployApp, BROKEN);
    await mesh.clock.advance(20 * MINUTE_MS);
    mesh.world.isRegistryUp = false;
    await mesh.succeed(undoApp, WIKI);
    expect(imagesIn(mesh)).toEqual(["wiki:1"]);
  });

  it("needs no registry after the name was certified", async () => {
    const mesh = await updatedWiki();
    await mesh.succeed(certifyApp, { ...WIKI, password: TEST_PASSWORD });
    mesh.world.isRegistryUp = false;
    await mesh.succeed(undoApp, WIKI);
    expect(imagesIn(mesh)).toEqual(["wiki:1"]);
  });

  it("keeps a name certified that was certified after the update", async () => {
    const mesh = await updatedWiki();
    await mesh.succeed(certifyApp, { ...WIKI, password: TEST_PASSWORD });
    await mesh.succeed(undoApp, WIKI);
    expect(await mesh.view()).toMatchObject({ isCertified: true });
    const { bundle } = await mesh.call(readRevision, { ...WIKI, node: idOf("a") });
    expect(bundle.authority).not.toBeNull();
  });

  it.each([
    ["keeps the renewed certificate of a domain", "wiki.example.com", "later"],
    ["returns to an earlier domain with its own certificate", "notes.example.com", "first"],
  ] as const)("%s", async (_, laterHost, expected) => {
    const mesh = await AppMesh.withWiki();
    const certified = async (host: string) => ({
      host,
      ...(await issueAppCertificate(host, null, mesh.clock.now())),
    });
    const domains = { first: await certified("wiki.example.com"), later: await certified(laterHost) };
    await mesh.up({ domain: domains.first });
    await mesh.up({ files: wikiFiles("2"), domain: domains.later });
    await mesh.succeed(undoApp, WIKI);
    const { bundle } = await mesh.call(readRevision, { ...WIKI, node: idOf("a") });
    expect(bundle.domain?.certificate).toBe(domains[expected].certificate);
  });

  it("is refused for an app that was never updated", async () => {
    const mesh = await AppMesh.withWiki();
    await expect(mesh.call(undoApp, WIKI)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });
});
