import { mkdirSync, readFileSync, renameSync, rmdirSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE_MS } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { listAppBackups, restoreApp } from "./contract/index.ts";
import { AppMesh, idOf, WIKI } from "./testing/app-mesh.ts";

function pathOf(mesh: AppMesh, node: string, file: string): string {
  return join(mesh.node(node).directory, "apps", file);
}

function changeOneByte(path: string): void {
  const bytes = readFileSync(path);
  bytes.writeUInt8(bytes.readUInt8(40) ^ 1, 40);
  writeFileSync(path, bytes);
}

async function restartAfter(mesh: AppMesh, node: string, fault: () => void): Promise<void> {
  await mesh.shutDown(node);
  fault();
  await mesh.start(node);
  await mesh.clock.advance(MINUTE_MS);
}

async function expectRestoreWithoutNode(mesh: AppMesh): Promise<void> {
  mesh.powerOff("a");
  await mesh.succeed(restoreApp, { ...WIKI, node: idOf("b") });
  expect(mesh.serving()).toEqual(["b"]);
}

it.each<[string, (path: string) => void]>([
  ["a changed byte", changeOneByte],
  ["a cut end", (path) => truncateSync(path, 40)],
  ["a deletion", (path) => rmSync(path)],
])("restores without the kit after %s in each of the keeper's password files in turn", async (_, damage) => {
  const mesh = await AppMesh.withWiki();
  await mesh.backUp();
  for (const file of ["passwords", "passwords.spare", "passwords"])
    await restartAfter(mesh, "c", () => damage(pathOf(mesh, "c", file)));
  await expectRestoreWithoutNode(mesh);
});

it("restores without the kit after the app's node has lost its password", async () => {
  const mesh = await AppMesh.withWiki();
  await mesh.backUp();
  await restartAfter(mesh, "a", () => {
    for (const file of ["repositories", "repositories.spare"]) changeOneByte(pathOf(mesh, "a", file));
  });
  await expectRestoreWithoutNode(mesh);
});

it.each([
  ["copies", "a"],
  ["repositories", "a"],
  ["passwords", "c"],
])("keeps an app running, with the same repository, through a read error of %s", async (file, node) => {
  const mesh = await AppMesh.withWiki();
  await mesh.backUp();
  const path = pathOf(mesh, node, file);
  // Root can read any file, but not a directory in its place.
  await restartAfter(mesh, node, () => {
    renameSync(path, `${path}.away`);
    mkdirSync(path);
  });
  expect(mesh.serving()).toEqual(["a"]);
  rmdirSync(path);
  renameSync(`${path}.away`, path);
  await mesh.clock.advance(2 * MINUTE_MS);
  await mesh.backUp();
  const [second, first] = (await mesh.call(listAppBackups, WIKI)).items;
  expect(first).toMatchObject({ repository: second?.repository });
});
