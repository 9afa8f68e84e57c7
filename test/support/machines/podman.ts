// podman for test machines. It is a layer on their file system, so that other tests need not carry its 50 MB.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { downloadPackagesOf } from "../../../scripts/debian-source.ts";
import { buildCache } from "../build-cache.ts";
import type { Machine } from "./machine.ts";
import { RELEASE } from "./system.ts";

/** An image that has only busybox. `importTestImage` makes it available. */
export const BUSYBOX_IMAGE = "localhost/busybox:test";

const IMAGE_ARCHIVE = "/usr/share/containers/busybox.tar";
const PACKAGES = [
  ...["catatonit", "conmon", "crun", "golang-github-containers-common", "podman"],
  ...["libassuan0", "libglib2.0-0", "libgpgme11", "libsubid4", "libyajl2"],
];
const SETTINGS = {
  // Overlays cannot be stacked on the machine's own.
  "storage.conf":
    '[storage]\ndriver = "vfs"\nrunroot = "/run/containers/storage"\ngraphroot = "/var/lib/containers/storage"\n',
  // systemd-nspawn blocks the keyring's system calls.
  "containers.conf": "[containers]\nkeyring = false\n",
};

/**
 * Adds podman to a root file system. The layer is built once, in seconds, and cached.
 *
 * @returns for `MachineLan.start`, as its `system`
 */
export function withPodman(system: string): string {
  const layer = buildCache("podman", RELEASE, [import.meta.filename]);
  if (!existsSync(layer)) {
    mkdirSync(dirname(layer), { recursive: true });
    const temporary = mkdtempSync(`${layer}-`);
    try {
      const built = buildLayer(temporary);
      if (!existsSync(layer)) renameSync(built, layer);
    } finally {
      rmSync(temporary, { recursive: true, force: true });
    }
  }
  return `${layer}:${system}`;
}

export async function importTestImage(machine: Machine): Promise<void> {
  await machine.run(["podman", "import", "--quiet", "--change=ENV=PATH=/bin", IMAGE_ARCHIVE, BUSYBOX_IMAGE]);
}

function buildLayer(directory: string): string {
  const [layer, image] = [join(directory, "layer"), join(directory, "image")];
  const [busybox = "", ...packages] = downloadPackagesOf(RELEASE, ["busybox-static", ...PACKAGES], directory);
  for (const file of packages) execFileSync("dpkg-deb", ["--extract", file, layer]);
  // It holds only podman's own units, and would hide the system's link to /usr/lib.
  rmSync(join(layer, "lib"), { recursive: true, force: true });
  for (const [name, text] of Object.entries(SETTINGS))
    writeFileSync(join(layer, "etc/containers", name), text);

  execFileSync("dpkg-deb", ["--extract", busybox, image]);
  const applets = execFileSync(join(image, "bin/busybox"), ["--list"], { encoding: "utf8" })
    .trim()
    .split("\n");
  for (const name of applets.filter((applet) => applet !== "busybox"))
    symlinkSync("busybox", join(image, "bin", name));
  execFileSync("tar", ["--create", `--file=${join(layer, IMAGE_ARCHIVE)}`, `--directory=${image}`, "bin"]);
  return layer;
}
