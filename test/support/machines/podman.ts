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
  ...["catatonit", "conmon", "crun", "golang-github-containers-common", "netavark", "podman"],
  ...[
    "libassuan9",
    "libatomic1",
    "libglib2.0-0t64",
    "libgpg-error0",
    "libgpgme11t64",
    "libsubid5",
    "libyajl2",
  ],
];
const SETTINGS = {
  // Overlays cannot be stacked on the machine's own.
  "storage.conf":
    '[storage]\ndriver = "vfs"\nrunroot = "/run/containers/storage"\ngraphroot = "/var/lib/containers/storage"\n',
  // systemd-nspawn blocks the keyring's system calls. The warning about cgroups v1 would end up in the output of jobs.
  "containers.conf": '[containers]\nkeyring = false\n[engine]\nenv = ["PODMAN_IGNORE_CGROUPSV1_WARNING=1"]\n',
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
  // podman's own units are not needed.
  rmSync(join(layer, "usr/lib/systemd"), { recursive: true, force: true });
  for (const [name, text] of Object.entries(SETTINGS))
    writeFileSync(join(layer, "etc/containers", name), text);

  execFileSync("dpkg-deb", ["--extract", busybox, image]);
  renameSync(join(image, "usr/bin"), join(image, "bin"));
  const applets = execFileSync(join(image, "bin/busybox"), ["--list"], { encoding: "utf8" })
    .trim()
    .split("\n");
  for (const name of applets.filter((applet) => applet !== "busybox"))
    symlinkSync("busybox", join(image, "bin", name));
  execFileSync("tar", ["--create", `--file=${join(layer, IMAGE_ARCHIVE)}`, `--directory=${image}`, "bin"]);
  return layer;
}
