// Adds a compiled `pictl` and SDK to npm's clone of this repository: see prepare-git-install.mjs.
// Usage: build-git-package.ts [cli] [client]
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildCliPackage } from "./build-cli.ts";
import { buildSdkPackage, sdkExports } from "./build-sdk.ts";
import { repositoryRoot } from "./processes.ts";

const prebuilt = join(repositoryRoot, "prebuilt");

/** Makes the SDK what a program gets when it imports the root package. */
async function addClient(): Promise<void> {
  await buildSdkPackage(join(prebuilt, "client"));
  const file = join(repositoryRoot, "package.json");
  const manifest = JSON.parse(readFileSync(file, "utf8")) as object;
  const exports = sdkExports("./prebuilt/client");
  writeFileSync(file, `${JSON.stringify({ ...manifest, exports }, null, 2)}\n`);
}

mkdirSync(prebuilt, { recursive: true });
// Overrides .gitignore, which npm follows when it packs.
writeFileSync(join(prebuilt, ".npmignore"), "!dist/\n!node_modules/\n");
if (process.argv.includes("cli")) await buildCliPackage(join(prebuilt, "cli"));
if (process.argv.includes("client")) await addClient();
