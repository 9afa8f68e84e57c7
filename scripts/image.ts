// `npm run image`: Raspberry Pi OS with the peer in it, to be written to a card.
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { newCardFile, withSetupCode } from "./image/card-file.ts";
import { imageUrlOf, windowsUrlOf } from "./image/image-url.ts";
import { writeImagerManifest } from "./image/imager-manifest.ts";
import { makeImage } from "./image/make-image.ts";
import { makePackages } from "./package.ts";

const USAGE = `Usage: npm run image -- --from IMAGE [--to FILE] [--settings FILE] [--url ADDRESS]

Adds Pi-Controller to a copy of a Raspberry Pi OS Lite (64-bit) image. Does not need root.

  --from IMAGE     the image that you have downloaded, .img or .img.xz
  --to FILE        the new image; by default next to the original
  --settings FILE  name, Wi-Fi, join token and more for the Pis that boot from it: a pi-controller.yaml, see docs/guides/image.md
  --url ADDRESS    where Raspberry Pi Imager will find the new image: a download URL, or its path or folder on the computer
                   that runs Imager. Needed in a container, but not in WSL
`;

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      from: { type: "string" },
      to: { type: "string" },
      settings: { type: "string" },
      url: { type: "string" },
      help: { type: "boolean" },
    },
  });
  const { from, help } = values;
  if (help) {
    process.stdout.write(USAGE);
    return;
  }
  if (from === undefined) throw new Error(`--from is missing\n\n${USAGE}`);
  const to =
    values.to ?? join(dirname(from), `${basename(from).replace(/(\.img)?(\.xz)?$/i, "")}-pi-controller.img`);
  // Validate before the slow steps.
  const givenUrl = values.url === undefined ? undefined : imageUrlOf(values.url, to);
  const missing = [from, ...(values.settings === undefined ? [] : [values.settings])].find(
    (path) => !existsSync(path),
  );
  if (missing !== undefined) throw new Error(`File not found: ${missing}`);
  const { text, setupCode, hostName } =
    values.settings === undefined
      ? newCardFile()
      : withSetupCode(readFileSync(values.settings), values.settings);
  const [packageFile = ""] = await makePackages(["arm64"]);
  const initFormat = await makeImage({
    from,
    to,
    packageFile,
    architecture: "arm64",
    bootFiles: { "pi-controller.yaml": text },
  });
  const manifest = `${to.replace(/\.img$/i, "")}.rpi-imager-manifest`;
  const url = givenUrl ?? windowsUrlOf(to);
  await writeImagerManifest(manifest, { image: to, initFormat, url });
  console.log(`Created ${to}. Open ${manifest} with Raspberry Pi Imager 2, write the image to a card, and boot the Pi from it.
Its web page will be at https://${hostName}.local:8080 after a few minutes.`);
  if (url !== undefined) console.log(`Imager will look for the image at ${url}`);
  if (setupCode !== undefined) console.log(`Set-up code: ${setupCode}`);
}

for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));
await main().catch((error: unknown) => {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
});
