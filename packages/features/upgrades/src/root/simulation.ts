import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { ProgramResult } from "@pi-controller/hosts";
import { type MachineView, type Simulation, succeeded } from "@pi-controller/hosts";
import { readPackage } from "@pi-controller/hosts/package";
import { debianPrograms } from "../debian/root/index.ts";

/** One line with the installed version and architecture. */
const INSTALLED = "var/lib/dpkg/pi-controller";
const PACKAGES = "var/lib/pi-controller-upgrade";

/** Only records the version: the peer of a simulated machine is not replaced or restarted. */
const DPKG = `#!/bin/sh
for file; do :; done
read -r _ architecture <"$HOME/${INSTALLED}"
name=\${file##*/}
echo "\${name%.deb} $architecture" >"$HOME/${INSTALLED}"
`;

/** The commands that the upgrade script uses. */
const SYSTEMCTL = `#!/bin/sh
case $1 in
  show) echo 0 ;;
  disable) rm -f "$HOME/etc/systemd/system/multi-user.target.wants/$2" ;;
  *) exit 1 ;;
esac
`;

/** Records in a file which of the card's two systems is running, without rebooting. */
const SECOND_SYSTEM = `#!/bin/sh
numbers=$HOME/.pi-controller/system/numbers
read -r this other <"$numbers"
case $1 in
  numbers) echo "$this $other" ;;
  choose) if [ "$2" != "$this" ]; then echo "$other $this" >"$numbers"; fi ;;
  try)
    echo "$other $this" >"$numbers"
    exec /bin/sh ./upgrade.sh >&2
    ;;
esac
`;

export const simulation: Simulation = {
  programs: {
    ...debianPrograms,
    "dpkg-query": (_args, { root }) => queryPackage(root),
    "dpkg-deb": ([, path = ""], { root }) => packageFields(root, path),
  },
  scripts: {
    "/usr/bin/dpkg": DPKG,
    "/usr/bin/systemctl": SYSTEMCTL,
    "/usr/lib/pi-controller/second-system.sh": SECOND_SYSTEM,
  },
  install: installFirstPackage,
};

/** Installs the first version on a new machine, as its image would. */
async function installFirstPackage({ board, root, version }: MachineView): Promise<void> {
  const architecture = board.architecture === "arm64" ? "arm64" : "amd64";
  if ((await installed(root)) !== undefined) return;
  await put(join(root, "usr/lib/pi-controller-read-only-root/two-systems"), "", 0o644);
  await put(join(root, ".pi-controller/system/numbers"), "2 5\n", 0o644);
  await put(join(root, PACKAGES, `${version}.deb`), "The package of the first version\n", 0o600);
  await put(join(root, INSTALLED), `${version} ${architecture}\n`, 0o644);
}

/** `dpkg-query --show`. */
async function queryPackage(root: string): Promise<ProgramResult> {
  const line = await installed(root);
  return line === undefined
    ? { exitCode: 1, stdout: "", stderr: "dpkg-query: no packages found matching pi-controller" }
    : succeeded(`installed ${line}`);
}

/** `dpkg-deb --field`. */
async function packageFields(root: string, path: string): Promise<ProgramResult> {
  try {
    const { architecture, version } = await readPackage(join(root, path));
    return succeeded(`Package: pi-controller\nVersion: ${version}\nArchitecture: ${architecture}\n`);
  } catch (error) {
    return { exitCode: 2, stdout: "", stderr: `dpkg-deb: error: ${String(error)}` };
  }
}

async function installed(root: string): Promise<string | undefined> {
  return (await readFile(join(root, INSTALLED), "utf8").catch(() => undefined))?.trim();
}

async function put(path: string, text: string, mode: number): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, text, { mode });
}
