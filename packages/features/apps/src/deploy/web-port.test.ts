import { expect, it } from "vitest";
import { planApp } from "../contract/index.ts";
import { appFile } from "../files/index.ts";
import { AppMesh, idOf, WIKI, wikiFiles } from "../testing/app-mesh.ts";

const WITHOUT_PORTS = [
  appFile("compose.yaml", 'services:\n  db: { image: "postgres:17", restart: always }\n'),
];

it("says why an app gets no name", async () => {
  const mesh = await AppMesh.of();
  const { remarks, urls } = await mesh.call(planApp, { ...WIKI, files: WITHOUT_PORTS, node: idOf("a") });
  expect(urls).toEqual([]);
  expect(remarks).toContainEqual(expect.stringContaining("--web SERVICE:PORT"));
});

it("gives an app a name once its files have a web port", async () => {
  const mesh = await AppMesh.of();
  await mesh.up({ files: WITHOUT_PORTS, node: idOf("a") });
  await mesh.up({ files: wikiFiles() });
  expect((await mesh.view()).urls).toEqual(["https://wiki.local"]);
});

it("keeps an app without a name if the user asked for that", async () => {
  const mesh = await AppMesh.withWiki({ web: null });
  await mesh.up({ files: wikiFiles("2") });
  expect(await mesh.view()).toMatchObject({ revision: 2, web: null, urls: [] });
});
