import { MINUTE_MS } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { deleteApp, deployApp, inspectAppNode, listApps } from "../contract/index.ts";
import { AppMesh, idOf, WIKI, wikiFiles } from "../testing/app-mesh.ts";

it("removes a deleted app's containers and name, and keeps its data", async () => {
  const mesh = await AppMesh.withWiki();
  await mesh.succeed(deleteApp, WIKI);
  expect(mesh.machine("a").containersOf("wiki")).toEqual([]);
  expect([mesh.machine("a").routes.size, mesh.ports.announcements.size]).toEqual([0, 0]);
  expect(mesh.data("a")).toEqual(mesh.world.writes);
  expect(await mesh.call(listApps, {})).toEqual({ items: [] });
  const { keptData } = await mesh.call(inspectAppNode, { node: idOf("a") });
  expect(keptData).toMatchObject([{ app: "wiki", reason: "delete" }]);
});

it("finds the data again when a deleted name is deployed", async () => {
  const mesh = await AppMesh.withWiki();
  await mesh.succeed(deleteApp, WIKI);
  await mesh.up({ files: wikiFiles() });
  expect(mesh.serving()).toEqual(["a"]);
  expect(mesh.data("a")).toEqual(mesh.world.writes);
});

it("keeps a deleted app's data intact if deploying its name again fails", async () => {
  const mesh = await AppMesh.withWiki();
  await mesh.succeed(deleteApp, WIKI);
  const data = mesh.data("a");
  await mesh.operate(deployApp, { ...WIKI, files: wikiFiles("broken") });
  expect([mesh.serving(), mesh.data("a")]).toEqual([[], data]);
});

it("deletes the data if asked to, and starts a new app of that name empty", async () => {
  const mesh = await AppMesh.withWiki();
  await mesh.succeed(deleteApp, { ...WIKI, deleteData: true });
  expect(mesh.machine("a").apps.size).toBe(0);
  const { length } = mesh.world.writes;
  await mesh.up({ files: wikiFiles(), node: idOf("a") });
  expect(mesh.data("a")).toEqual(mesh.world.writes.slice(length));
});

it("deletes an app whose node is down, which does not start it again", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.powerOff("a");
  await mesh.succeed(deleteApp, WIKI, { at: "b" });
  await mesh.run(mesh.start("a", { catchUpMs: 5_000 }));
  await mesh.clock.advance(3 * MINUTE_MS);
  expect([mesh.serving(), mesh.machine("a").starts]).toEqual([[], 1]);
  expect(mesh.data("a")).toEqual(mesh.world.writes);
});

it("refuses to delete data on a node that is down", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.powerOff("a");
  await expect(mesh.call(deleteApp, { ...WIKI, deleteData: true })).rejects.toThrow("down");
});

it("ends the rights that name an app even if its data is kept", async () => {
  const mesh = await AppMesh.withWiki();
  await mesh.succeed(deleteApp, WIKI);
  expect(mesh.ports.endedGrants).toEqual(["wiki"]);
});
