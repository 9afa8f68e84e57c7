// `npm run package`: Debian packages that need nothing but Debian, in dist/packages, which is an apt repository of them.
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { findProgram } from "../test/support/find-program.ts";
import { buildPeer, PEER_SOURCES } from "./build.ts";
import { CLIENT_SOURCES } from "./build-clients.ts";
import { buildApiSchemasPage, buildUi, checkBrowsers, MANUAL_SOURCES } from "./build-ui.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { type Architecture, architectures, wantedArchitectures } from "./package/architecture.ts";
import { packageFile, packagesDirectory, packFor } from "./package/debian-package.ts";
import { addPigpioAddon } from "./package/pigpio-addon.ts";
import { writeRepository } from "./package/repository.ts";
import { signRepository } from "./package/sign-repository.ts";
import { keptKey, ownKeyDirectory, userKeyring } from "./package/signing-key.ts";
import { installFor } from "./package/target-dependencies.ts";
import { secondsSince } from "./processes.ts";

const USAGE = `Usage: npm run package -- [--arch ARCHITECTURE]... [--url ADDRESS] [--sign-with KEY]

Builds a Debian package for each architecture in dist/packages, unless one already exists for these sources. That folder
is an apt repository that any web server can serve: see docs/guides/install.md.

  --arch ARCHITECTURE  ${Object.keys(architectures).join(" or ")}; both by default
  --url ADDRESS        where machines will find the folder, such as https://pi-a.local/packages; by default the folder itself
  --sign-with KEY      one of your gpg keys; by default a key is generated on the first run and kept in
                       ${ownKeyDirectory()}
`;

const PACKAGE_SOURCES: readonly string[] = [
  ...PEER_SOURCES,
  ...MANUAL_SOURCES,
  ...CLIENT_SOURCES,
  "scripts/{build-once,debian-source,files,package,processes,programs}.ts",
  "scripts/{build-addons.mjs,install/*.ts}",
  "{scripts/package,packaging}/**/*",
];

/** Changes with a package's sources. The manual's built page is among them, so it must be current first. */
export async function packageFingerprint(): Promise<string> {
  await buildApiSchemasPage();
  return fingerprintOf(PACKAGE_SOURCES);
}

/** Builds packages, keeping any whose sources are unchanged. @returns their paths */
export async function makePackages(wanted: readonly Architecture[]): Promise<string[]> {
  const sources = await packageFingerprint();
  const old = wanted.filter((architecture) => readStamp(architecture) !== sources);
  if (old.length > 0) await build(old);
  for (const architecture of old) writeFileSync(stampOf(architecture), sources);
  return wanted.map(packageFile);
}

async function build(wanted: readonly Architecture[]): Promise<void> {
  // Dependencies first, so that a missing one fails before the slow steps.
  const dependencies: string[] = [];
  for (const architecture of wanted) {
    const directory = await installFor(architecture);
    await addPigpioAddon(architecture, directory);
    dependencies.push(directory);
  }
  await buildUi();
  await checkBrowsers();
  await buildPeer();
  for (const [index, architecture] of wanted.entries()) {
    const startedMs = performance.now();
    rmSync(stampOf(architecture), { force: true });
    const file = await packFor(architecture, dependencies[index] ?? "");
    const megabytes = (statSync(file).size / 1_000_000).toFixed(1);
    console.log(`Built the package for ${architecture} (${megabytes} MB, ${secondsSince(startedMs)}).`);
  }
}

function readStamp(architecture: Architecture): string | undefined {
  const isThere = [packageFile(architecture), stampOf(architecture)].every(existsSync);
  return isThere ? readFileSync(stampOf(architecture), "utf8") : undefined;
}

function stampOf(architecture: Architecture): string {
  return join(packagesDirectory, `.sources-${architecture}`);
}

/** The URL at which machines will find the packages. @throws Error if apt cannot use it */
function addressOf(url: string | undefined): string {
  if (url === undefined) return pathToFileURL(packagesDirectory).href;
  const isUsable = URL.canParse(url) && /^(?:https?:\/\/|file:\/)[^\s'"]+$/.test(url);
  if (!isUsable) throw new Error("--url: expected a URL such as https://pi-a.local/packages");
  return url.replace(/\/+$/, "");
}

async function makeRepository(address: string, keyName: string | undefined): Promise<void> {
  // The packages are still usable without a repository.
  if (keyName === undefined && findProgram("gpg") === undefined) {
    console.log("No apt repository was created: signing it requires the Debian package gnupg.");
    return;
  }
  const key = await (keyName === undefined ? keptKey(ownKeyDirectory()) : userKeyring.key(keyName));
  await writeRepository(packagesDirectory, { address, publicKey: key.publicKey });
  await signRepository(packagesDirectory, key);
  console.log(`Created an apt repository for ${address}, signed with the key ${key.fingerprint}.`);
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      arch: { type: "string", multiple: true },
      url: { type: "string" },
      "sign-with": { type: "string" },
      help: { type: "boolean" },
    },
  });
  if (values.help) {
    process.stdout.write(USAGE);
    return;
  }
  const wanted = wantedArchitectures(values.arch);
  const address = addressOf(values.url);
  const files = await makePackages(wanted);
  await makeRepository(address, values["sign-with"]);
  for (const file of files) console.log(file);
}

if (import.meta.main) {
  await main().catch((error: unknown) => {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = 1;
  });
}
