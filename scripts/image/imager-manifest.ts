// The manifest that Raspberry Pi Imager 2 needs for a custom image before it asks for user, Wi-Fi and host name.
import { createHash } from "node:crypto";
import { createReadStream, statSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { pipeline } from "node:stream/promises";
import { pathToFileURL } from "node:url";
import { repositoryManifest } from "../processes.ts";

/** How the system receives Imager's settings: from cloud-init files since Debian 13, and from a script before that. */
export type InitFormat = "cloudinit-rpi" | "systemd";

/** Boards with a 64-bit processor, by the tags that Imager's own list has for them. */
const boards: Readonly<Record<string, string>> = {
  "pi5-64bit": "Raspberry Pi 5, 500 and Compute Module 5",
  "pi4-64bit": "Raspberry Pi 4, 400 and Compute Module 4",
  "pi3-64bit": "Raspberry Pi 3, Zero 2 W and Compute Module 3",
};
const INTERFACES = ["i2c", "spi", "onewire", "serial"];

export interface ImagerManifestOptions {
  /** The image, unpacked. */
  readonly image: string;
  readonly initFormat: InitFormat;
  /** The image's download URL; by default, Imager uses the local file. */
  readonly url?: string | undefined;
}

/** Writes the manifest of an image to `to`. Imager refuses an image whose hash is another one. */
export async function writeImagerManifest(to: string, options: ImagerManifestOptions): Promise<void> {
  const { image, initFormat, url } = options;
  const hash = createHash("sha256");
  await pipeline(createReadStream(image), hash);
  const { size } = statSync(image);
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
        name: `Pi-Controller ${repositoryManifest().version}`,
        description: `Raspberry Pi OS Lite (64-bit) with Pi-Controller, from ${basename(image)}`,
        // One of Imager's own.
        icon: "../icons/use_custom.png",
        url: url ?? pathToFileURL(image).href,
        extract_size: size,
        extract_sha256: hash.digest("hex"),
        image_download_size: size,
        release_date: new Date().toISOString().slice(0, 10),
        init_format: initFormat,
        devices: Object.keys(boards),
        architecture: "armv8",
        capabilities: INTERFACES,
      },
    ],
  };
  writeFileSync(to, `${JSON.stringify(manifest, null, 2)}\n`);
}
