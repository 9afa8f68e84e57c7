// The card image of a release, which anybody may download, and the list through which Raspberry Pi Imager finds it.
import { copyFile, mkdir, mkdtempDisposable, rename } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { Architecture } from "../package/architecture.ts";
import { readPackageFields } from "../package/package-fields.ts";
import { repositoryRoot } from "../processes.ts";
import { runProgram } from "../programs.ts";
import { publicCardFile } from "./card-file.ts";
import { digestOf, writeImagerList } from "./imager-manifest.ts";
import { makeImage } from "./make-image.ts";

/** Imager only accepts an address that ends in .json or .rpi-imager-manifest. */
export const IMAGER_LIST = "os-list.json";
const ICON = "icon.png";
/** xz's own default. */
const DEFAULT_COMPRESSION = 6;

export interface PublicImageOptions {
  /** A Raspberry Pi OS image that has never been booted, raw or xz-compressed. */
  readonly from: string;
  /** The Debian package of the peer, whose version becomes that of the image. */
  readonly packageFile: string;
  readonly architecture: Architecture;
  /** The URL at which the directory will be served. */
  readonly address: string;
  /** xz's level, from 0 (fastest) to 9. */
  readonly compression?: number | undefined;
}

/**
 * Writes a compressed image without any secret, Imager's list and its icon into `directory`.
 *
 * @returns the names of the image and the list
 * @throws Error as `makeImage`, which includes a secret in `from`; then nothing is left in `directory`
 */
export async function writePublicImage(
  directory: string,
  { address, architecture, compression = DEFAULT_COMPRESSION, from, packageFile }: PublicImageOptions,
): Promise<{ readonly image: string; readonly list: string }> {
  await mkdir(directory, { recursive: true });
  await using work = await mkdtempDisposable(resolve(directory, ".image-"));
  const { version } = await readPackageFields(resolve(packageFile));
  const card = join(work.path, "card.img");
  const bootFiles = { "pi-controller.yaml": publicCardFile() };
  const initFormat = await makeImage({
    from,
    to: card,
    packageFile,
    architecture,
    bootFiles,
    isPublic: true,
  });
  const unpacked = await digestOf(card);
  const image = `pi-controller_${version}_${architecture}.img.xz`;
  await rename(await compress(card, compression, work.path), join(directory, image));
  await copyFile(join(repositoryRoot, "ui/public/icon-192.png"), join(directory, ICON));
  const urlOf = (name: string) => `${address.replace(/\/+$/, "")}/${name}`;
  writeImagerList(join(directory, IMAGER_LIST), {
    version,
    description:
      "Raspberry Pi OS Lite (64-bit) with Pi-Controller. Set a user and password: its page asks for them",
    iconUrl: urlOf(ICON),
    url: urlOf(image),
    initFormat,
    unpacked,
    download: await digestOf(join(directory, image)),
  });
  return { image, list: IMAGER_LIST };
}

/** Replaces a file with its compressed form. @returns the new path */
async function compress(path: string, level: number, directory: string): Promise<string> {
  const command = ["xz", `-${level}`, "--threads=0", path];
  const { code, stderr } = await runProgram(command, { directory, debianPackage: "xz-utils" });
  if (code !== 0) throw new Error(`The image cannot be compressed: ${stderr.trim()}`);
  return `${path}.xz`;
}
