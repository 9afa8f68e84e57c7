import { issueAppCertificate } from "@pi-controller/trust/app-certificates";
import { expect, it } from "vitest";
import { deleteApp, planApp } from "../contract/index.ts";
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

it("refuses a custom domain for an app without a web port", async () => {
  const mesh = await AppMesh.of(["a"]);
  const host = "wiki.example.com";
  const domain = { host, ...(await issueAppCertificate(host, null, mesh.clock.now())) };
  await expect(mesh.up({ files: WITHOUT_PORTS, domain })).rejects.toThrow(`no web port to serve at ${host}`);
});

it("refuses a host name that a deployment in a cluster has", async () => {
  const mesh = await AppMesh.of(["a"]);
  mesh.ports.clusterHosts.set("wiki.local", "docs");
  await expect(mesh.up({ files: wikiFiles() })).rejects.toThrow("Deployment docs already has wiki.local");
});

it("reserves an app's host name until the app is deleted", async () => {
  const mesh = await AppMesh.withWiki();
  const { reservedHostNames } = mesh.peer("b").features.apps;
  expect(reservedHostNames()).toEqual(["wiki.local"]);
  await mesh.succeed(deleteApp, WIKI);
  expect(reservedHostNames()).toEqual([]);
});
