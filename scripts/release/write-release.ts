// Puts a release folder together. docs/reference/releases.md lists its files.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { KEYS_FILE, keysFileText } from "../../packages/features/upgrades/src/updates/key-chain.ts";
import { type PublicImageOptions, writePublicImage } from "../image/public-image.ts";
import { packageName } from "../package/debian-package.ts";
import { writeRepository } from "../package/repository.ts";
import type { BuildKeys } from "./build-keys.ts";
import { writeChecksums } from "./checksums.ts";
import { writeReleaseDescription } from "./description.ts";
import { PUBLIC_KEY, ROOT_KEY, writeIndexPage } from "./index-page.ts";
import { listForRelease } from "./key-file.ts";
import { keepIndexes, keepPackages, type PreviousRelease } from "./previous-release.ts";
import { addPackage, type ReleasePackage } from "./release-package.ts";
import { replaceFolder } from "./replace-folder.ts";
import { addSignatures } from "./sign-folder.ts";

export interface ReleaseOptions extends BuildKeys {
  /** Where the folder will be served, without a trailing slash. */
  readonly address: string;
  /** Absolute paths of Debian packages of one version, one for each architecture. */
  readonly packageFiles: readonly string[];
  readonly previous?: PreviousRelease | undefined;
  /** The base of the card image, which gets the arm64 package. Without it, the release has none. */
  readonly image?: Pick<PublicImageOptions, "compression" | "from"> | undefined;
  /** Adds more files, before the index page and the checksums are written. */
  readonly addMore?: (directory: string, packages: readonly ReleasePackage[]) => Promise<void>;
}

/** Writes a release to `target`, and replaces one that is there. @throws Error with the cause, leaving `target` as it was */
export function writeRelease(target: string, options: ReleaseOptions): Promise<void> {
  const { address, chain, keyWithoutRoot, signer, packageFiles, previous, image, addMore } = options;
  return replaceFolder(target, async (directory) => {
    const releaseKey = keyWithoutRoot ?? listForRelease(chain).releaseKey;
    const rootKey = chain.at(-1)?.rootKey;
    const publicKey = releaseKey.armoured;
    const keyLists = rootKey && chain.map(({ signed }) => signed);
    const packages: ReleasePackage[] = [];
    for (const file of packageFiles) {
      packages.push(await addPackage(directory, file, { address, publicKey, keyLists }));
    }
    const [version, other] = new Set(packages.map((each) => each.version));
    if (version === undefined || other !== undefined)
      throw new Error("A release needs packages of one version");
    if (previous !== undefined) await keepPackages(previous, directory);
    if (image !== undefined) {
      const architecture = "arm64";
      const packageFile = join(directory, packageName(version, architecture));
      await writePublicImage(directory, { ...image, packageFile, architecture, address });
    }
    await writeReleaseDescription(directory, { version, packages, keyListCount: chain.length });
    await addMore?.(directory, packages);
    await writeRepository(directory, { address, publicKey });
    if (previous !== undefined) await keepIndexes(previous, directory);
    writeFileSync(join(directory, PUBLIC_KEY), publicKey);
    if (rootKey !== undefined) {
      writeFileSync(join(directory, ROOT_KEY), rootKey.armoured);
      writeFileSync(join(directory, KEYS_FILE), keysFileText(chain));
    }
    writeIndexPage(directory, {
      address,
      version,
      fingerprint: releaseKey.fingerprint,
      rootFingerprint: rootKey?.fingerprint,
    });
    await (signer === undefined ? writeChecksums(directory) : addSignatures(directory, signer));
  });
}
