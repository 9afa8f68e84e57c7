// Adds a compiled `pictl` and SDK to npm's clone of this repository: see prepare-git-install.mjs.
// Usage: build-git-package.ts [cli] [client]
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildClient, clientExports } from "./build-client.ts";
import { readManifest } from "./npm-package.ts";
import { buildCliPackage } from "./pack-cli.ts";
import { repositoryRoot } from "./processes.ts";

const prebuilt = join(repositoryRoot, "prebuilt");
const sourceOf = (name: string): string => join(repositoryRoot, "packages", name);

/** Makes the SDK what a program gets when it imports the root package. */
async function addClient(): Promise<void> {
  const directory = join(prebuilt, "client");
  // Checking the whole project's types would only make the installation slower.
  await buildClient(directory, readManifest(join(sourceOf("client"), "package.json")), ["--noCheck"]);
  // npm has resolved the package's dependencies before this runs, so zod has to be inside.
  const zod = join("node_modules", "zod");
  cpSync(join(sourceOf("client"), zod), join(directory, zod), { recursive: true, dereference: true });
  const file = join(repositoryRoot, "package.json");
  const manifest = JSON.parse(readFileSync(file, "utf8")) as object;
  const exports = clientExports("./prebuilt/client");
  writeFileSync(file, `${JSON.stringify({ ...manifest, exports }, null, 2)}\n`);
}

mkdirSync(prebuilt, { recursive: true });
// Overrides .gitignore, which npm follows when it packs.
writeFileSync(join(prebuilt, ".npmignore"), "!dist/\n!node_modules/\n");
if (process.argv.includes("cli")) {
  await buildCliPackage(join(prebuilt, "cli"), readManifest(join(sourceOf("cli"), "package.json")));
}
if (process.argv.includes("client")) await addClient();
