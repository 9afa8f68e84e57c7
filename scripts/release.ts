// `npm run release`: everything that users download, in one folder for a static web server.
import { mkdtempSync, rmSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { killDescendants } from "../test/support/descendants.ts";
import type { SigningKey } from "./package/signing-key.ts";
import { makePackages } from "./package.ts";
import { repositoryManifest, secondsSince } from "./processes.ts";
import { type ReleaseArguments, readArguments, USAGE } from "./release/arguments.ts";
import { addDownloads } from "./release/downloads.ts";
import { type PreviousRelease, readPreviousRelease } from "./release/previous-release.ts";
import { openReleaseKey } from "./release/release-key.ts";
import { checkReplaceable } from "./release/replace-folder.ts";
import { writeRelease } from "./release/write-release.ts";

async function main(): Promise<void> {
  const args = readArguments(process.argv.slice(2));
  if (args === undefined) {
    process.stdout.write(USAGE);
    return;
  }
  const { address, folder, baseImage } = args;
  const startedMs = performance.now();
  const version = releaseVersion();
  // Everything that can be checked comes before the slow steps.
  checkReplaceable(folder);
  const directory = join(useScratchDirectory(), "key");
  const key = await openReleaseKey({ name: args.keyName, env: process.env, directory });
  const previous = await findPrevious(args, key, version);

  const packageFiles = await makePackages(args.architectures);
  const image = baseImage === undefined ? undefined : { from: baseImage };
  console.log(
    image === undefined
      ? "This release gets no card image: --image-from adds one."
      : "Building the card image, which takes some minutes ...",
  );
  await writeRelease(folder, { address, key, packageFiles, previous, image, addMore: addDownloads });
  console.log(`Built release ${version} (${secondsSince(startedMs)}), signed with the key ${key.fingerprint}.
Publish ${folder} at ${address}`);
}

/** Debian would sort `1.0.0-rc.1` after `1.0.0`, and npm refuses `1.0.0~rc1`. */
function releaseVersion(): string {
  const { version } = repositoryManifest();
  if (!/^\d+\.\d+\.\d+$/.test(version)) {
    throw new Error(`The version in package.json is ${version}: expected three numbers, such as 1.2.3`);
  }
  return version;
}

/** Collects the temporary files of all steps in one private directory, which is removed even after a signal. */
function useScratchDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-release-"));
  process.env.TMPDIR = directory;
  process.once("exit", () => {
    // Otherwise dpkg-deb or xz would go on writing to the folders that are being removed.
    killDescendants(process.pid);
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  });
  return directory;
}

async function findPrevious(
  { previous: place, address }: ReleaseArguments,
  key: SigningKey,
  version: string,
): Promise<PreviousRelease | undefined> {
  if (place === undefined) return undefined;
  const previous = await readPreviousRelease(place, { key, version });
  // Anywhere but at the release's own address, this is more likely a typing error than a first release.
  if (previous === undefined && place !== address)
    throw new Error(`--previous: there is no release at ${place}`);
  console.log(
    previous === undefined
      ? `This is the first release at ${place}.`
      : `Keeping the packages of ${previous.version}.`,
  );
  return previous;
}

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.once(signal, () => process.exit(128 + constants.signals[signal]));
}
await main().catch((error: unknown) => {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
});
