import { expect, it } from "vitest";
import { deployApp, readAppLogs } from "../contract/index.ts";
import { AppMesh, DB_PASSWORD, idOf, WIKI, wikiFiles } from "../testing/app-mesh.ts";

function log(mesh: AppMesh, node: string, second: number, text: string, service = "web"): void {
  const time = new Date(mesh.clock.now() + second * 1_000).toISOString().replace("Z", "000000Z");
  mesh.machine(node).logs.push({ time, service, stream: "stdout", text });
}

const textsOf = ({ items }: { readonly items: readonly { readonly text: string }[] }) =>
  items.map(({ text }) => text);

it("merges the logs of all instances by time, and continues after its cursor", async () => {
  const mesh = await AppMesh.of(["a", "b", "c"].map((name) => ({ name, labels: { room: "garden" } })));
  await mesh.up({ files: wikiFiles(), labels: "room=garden" });
  mesh.powerOff("c");
  log(mesh, "a", 1, "one");
  log(mesh, "b", 2, "two", "db");
  log(mesh, "a", 3, "three");
  const first = await mesh.call(readAppLogs, WIKI);
  expect([textsOf(first), first.unreachable]).toEqual([["one", "two", "three"], [idOf("c")]]);
  log(mesh, "b", 4, "four");
  expect(textsOf(await mesh.call(readAppLogs, { ...WIKI, cursor: first.cursor }))).toEqual(["four"]);
  await expect(mesh.call(readAppLogs, { ...WIKI, cursor: "nonsense" })).rejects.toThrow("cursor");
});

it("masks the app's secrets", async () => {
  const mesh = await AppMesh.withWiki();
  log(mesh, "a", 0, `connecting with ${DB_PASSWORD}`);
  expect(textsOf(await mesh.call(readAppLogs, WIKI, { at: "b" }))).toEqual(["connecting with ***"]);
});

it("shows why an update was rolled back, without the secrets of that revision", async () => {
  const mesh = await AppMesh.withWiki();
  log(mesh, "a", 0, "the password another-secret is wrong");
  await mesh.operate(deployApp, { ...WIKI, files: wikiFiles("broken", "another-secret") });
  mesh.machine("a").logs.length = 0;
  expect(textsOf(await mesh.call(readAppLogs, WIKI))).toEqual(["the password *** is wrong"]);
});
