// The manifest that Raspberry Pi Imager 2 needs for a custom image before it asks for user, Wi-Fi and host name.
import { statSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { pathToFileURL } from "node:url";
import { sha256OfFile } from "../files.ts";
import { repositoryManifest } from "../processes.ts";

/**
 * How the system receives Imager's settings: from a script that systemd runs, from cloud-init's files with or without the
 * module for a Pi's interfaces, or from rpi-preseed's file.
 */
export type InitFormat = "systemd" | "cloudinit" | "cloudinit-rpi" | "rpi-preseed";

/** Boards with a 64-bit processor, by the tags that Imager's own list has for them. */
const boards: Readonly<Record<string, string>> = {
  "pi5-64bit": "Raspberry Pi 5, 500 and Compute Module 5",
  "pi4-64bit": "Raspberry Pi 4, 400 and Compute Module 4",
  "pi3-64bit": "Raspberry Pi 3, Zero 2 W and Compute Module 3",
};
/** Imager offers an interface only if both the board and the image list it. */
const INTERFACES = ["i2c", "spi", "onewire", "serial", "usb_otg"];
/** The other options that Imager offers for Raspberry Pi OS Lite. */
const SYSTEM_OPTIONS = ["passwordless_sudo", "rpi_connect"];

export interface ImagerManifestOptions {
  /** The image, unpacked. */
  readonly image: string;
  readonly initFormat: InitFormat;
  /** Where Imager finds the image; by default at its path on this system. */
  readonly url?: string | undefined;
}

/** The size in bytes and the hexadecimal SHA-256 of a file. */
export interface FileDigest {
  readonly size: number;
  readonly sha256: string;
}

/** An image as Imager lists it. */
export interface ListedImage {
  readonly version: string;
  readonly description: string;
  readonly iconUrl: string;
  readonly url: string;
  readonly initFormat: InitFormat;
  /** What is written to the card. Imager refuses an image with another hash. */
  readonly unpacked: FileDigest;
  /** The file at `url`. */
  readonly download: FileDigest;
}

export async function digestOf(path: string): Promise<FileDigest> {
  return { size: statSync(path).size, sha256: await sha256OfFile(path) };
}

/** Writes the manifest of an uncompressed image to `to`. */
export async function writeImagerManifest(to: string, options: ImagerManifestOptions): Promise<void> {
  const { image, initFormat, url } = options;
  const digest = await digestOf(image);
  writeImagerList(to, {
    version: repositoryManifest().version,
    description: `Raspberry Pi OS Lite (64-bit) with Pi-Controller, from ${basename(image)}`,
    // One of Imager's own.
    iconUrl: "../icons/use_custom.png",
    url: url ?? pathToFileURL(image).href,
    initFormat,
    unpacked: digest,
    download: digest,
  });
}

/** Writes a list of operating systems with one entry to `to`. */
export function writeImagerList(to: string, image: ListedImage): void {
  const { description, download, iconUrl, initFormat, unpacked, url, version } = image;
  const manifest = {
    imager: {
      devices: Object.entries(boards).map(([tag, name]) => ({
        name,
        description: "",
        tags: [tag],
        matching_type: "exclusive",
        architecture: "armv8",
        capabilities: INTERFACES,
      })),
    },
    os_list: [
      {
        name: `Pi-Controller ${version}`,
        description,
        icon: iconUrl,
        url,
        extract_size: unpacked.size,
        extract_sha256: unpacked.sha256,
        image_download_size: download.size,
        image_download_sha256: download.sha256,
        release_date: new Date().toISOString().slice(0, 10),
        init_format: initFormat,
        devices: Object.keys(boards),
        architecture: "armv8",
        capabilities: [...INTERFACES, ...SYSTEM_OPTIONS],
      },
    ],
  };
  writeFileSync(to, `${JSON.stringify(manifest, null, 2)}\n`);
}
