import { expect, it } from "vitest";
import { deleteApp, moveApp, restoreApp, updateApp } from "../contract/index.ts";
import { AppMesh, idOf, WIKI, wikiFiles } from "../testing/app-mesh.ts";

/** Uploads a new `wiki:1`. @returns its id in Docker */
function upload(mesh: AppMesh): string {
  const { digest, id } = mesh.world.push("wiki:1");
  mesh.ports.uploads.set("wiki:1", digest).set(`wiki@${digest}`, digest);
  return id;
}

async function uploadedWiki() {
  const mesh = await AppMesh.of();
  const first = upload(mesh);
  await mesh.up({ files: wikiFiles(), node: idOf("a"), backup: { keeper: idOf("c") } });
  const imageOn = (node: string) => mesh.machine(node).apps.get(WIKI.name)?.installation?.imageIds.web;
  return { mesh, first, imageOn };
}

it("takes a newer upload only in an update", async () => {
  const { first, imageOn, mesh } = await uploadedWiki();
  const second = upload(mesh);
  await mesh.up({});
  expect(imageOn("a")).toBe(first);
  await mesh.succeed(updateApp, WIKI);
  expect(imageOn("a")).toBe(second);
});

it("moves an app with the upload that it runs, although that was replaced", async () => {
  const { first, imageOn, mesh } = await uploadedWiki();
  upload(mesh);
  await mesh.succeed(moveApp, { ...WIKI, node: idOf("b") });
  expect(imageOn("b")).toBe(first);
});

it("restores a backup with the upload that wrote its data", async () => {
  const { first, imageOn, mesh } = await uploadedWiki();
  await mesh.backUp();
  upload(mesh);
  await mesh.succeed(updateApp, WIKI);
  mesh.powerOff("a");
  await mesh.succeed(restoreApp, { ...WIKI, node: idOf("b") });
  expect(imageOn("b")).toBe(first);
});

it("tells the image store on every node which images an app uses, until it is deleted", async () => {
  const { mesh } = await uploadedWiki();
  const { images } = mesh.peer("b").features.apps.oversight;
  expect(images()).toContainEqual({ app: "wiki", image: "wiki:1" });
  await mesh.succeed(deleteApp, WIKI);
  expect(images()).toEqual([]);
});
