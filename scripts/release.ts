// `npm run release`: everything that users download, in one folder for a static web server.
import { join } from "node:path";
import { makePackages } from "./package.ts";
import { repositoryManifest, secondsSince } from "./processes.ts";
import { type ReleaseArguments, readArguments, USAGE } from "./release/arguments.ts";
import { type BuildKeys, openBuildKeys } from "./release/build-keys.ts";
import { addDownloads } from "./release/downloads.ts";
import { type PreviousRelease, readPreviousRelease } from "./release/previous-release.ts";
import { checkReplaceable } from "./release/replace-folder.ts";
import { runCommand } from "./release/run-command.ts";
import { writeRelease } from "./release/write-release.ts";

async function main(scratchDirectory: string): Promise<void> {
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
  const keys = await openBuildKeys({ ...args, env: process.env, directory: join(scratchDirectory, "key") });
  warnAbout(keys);
  const previous = await findPrevious(args, keys, version);

  const packageFiles = await makePackages(args.architectures);
  const image = baseImage === undefined ? undefined : { from: baseImage };
  console.log(
    image === undefined
      ? "This release gets no card image: --image-from adds one."
      : "Building the card image, which takes some minutes ...",
  );
  await writeRelease(folder, { ...keys, address, packageFiles, previous, image, addMore: addDownloads });
  const built = `Built release ${version} (${secondsSince(startedMs)})`;
  console.log(
    keys.signer === undefined
      ? `${built}.\nSign ${folder} with scripts/sign-release.ts, and then publish it at ${address}`
      : `${built}, signed with the key ${keys.signer.fingerprint}.\nPublish ${folder} at ${address}`,
  );
}

function warnAbout({ keyWithoutRoot, signer }: BuildKeys): void {
  if (signer === undefined) return;
  const noRoot = keyWithoutRoot === undefined ? "" : ", and you have no root key that could replace it";
  process.stderr.write(`Warning: the build's dependencies could read your key${noRoot}.
It is safer to sign in a separate step: see docs/reference/release-keys.md\n`);
}

/** Debian would sort `1.0.0-rc.1` after `1.0.0`, and npm refuses `1.0.0~rc1`. */
function releaseVersion(): string {
  const { version } = repositoryManifest();
  if (!/^\d+\.\d+\.\d+$/.test(version)) {
    throw new Error(`The version in package.json is ${version}: expected three numbers, such as 1.2.3`);
  }
  return version;
}

async function findPrevious(
  { previous: place, address }: ReleaseArguments,
  keys: BuildKeys,
  version: string,
): Promise<PreviousRelease | undefined> {
  if (place === undefined) return undefined;
  const previous = await readPreviousRelease(place, { ...keys, version });
  // Anywhere but at the release's own address, this is more likely a typing error than a first release.
  if (previous === undefined && place !== address)
    throw new Error(`--previous: there is no release at ${place}`);
  if (previous === undefined) console.log(`This is the first release at ${place}.`);
  else if (previous.checksums.size > 0) console.log(`Keeping the packages of ${previous.version}.`);
  else console.log(`Dropping the packages of ${previous.version}, because their key has been replaced.`);
  return previous;
}

await runCommand(main);
