// Features: upgrades
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { buildClients, clientsDirectory } from "../../scripts/build-clients.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { bundledComponents } from "../../scripts/package/components.ts";
import { repositoryRoot } from "../../scripts/processes.ts";

const components = bundledComponents(ownArchitecture(), repositoryRoot);
const textOf = (library: string) => components.find(({ name }) => name === library)?.text;

it.each([
  ["libp2p", "the peer"],
  ["preact", "the web UI"],
  ["minisearch", "the manual"],
  ["i2c-bus", "an addon"],
  ["pigpio", "an addon"],
  ["libpigpio", "a C library"],
])("the Debian package lists %s, from %s", (library) => {
  expect(components.map(({ name }) => name)).toContain(library);
});

it("the Debian package lists no tool that only builds it", () => {
  expect(components.filter(({ name }) => /^(esbuild|vite|typescript)$/.test(name))).toEqual([]);
});

it("openpgp comes with the LGPL, the GPL, and a notice of how to replace it", () => {
  expect(textOf("openpgp")).toMatch(
    /GNU LESSER GENERAL PUBLIC LICENSE.*You may replace it.*GNU GENERAL PUBLIC LICENSE/s,
  );
});

it("the npm package of pictl has the licences of the libraries that it bundles", {
  timeout: 300_000,
}, async () => {
  await buildClients();
  const args = [
    "--extract",
    "--to-stdout",
    "--file",
    join(clientsDirectory, "pictl.tgz"),
    "package/dist/licences.txt",
  ];
  expect(execFileSync("tar", args, { encoding: "utf8" })).toMatch(/^zod [\d.]+ \(MIT\)\n\nMIT License/m);
});
