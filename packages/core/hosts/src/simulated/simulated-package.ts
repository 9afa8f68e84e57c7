import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { readPackage } from "../package/read-package.ts";
import type { ProgramResult } from "../root-access.ts";
import { done } from "./simulated-systemd.ts";

/** What is installed: version and architecture, in one line. */
const INSTALLED = "var/lib/dpkg/pi-controller";
const PACKAGES = "var/lib/pi-controller-upgrade";

/**
 * The programs that scripts of ours run as root, for a machine whose peer is no program of its own: what is installed is a line
 * in a file, and nothing is restarted. `HOME` is the machine's root.
 */
const programs: Readonly<Record<string, string>> = {
  dpkg: `#!/bin/sh
for file; do :; done
read -r _ architecture <"$HOME/${INSTALLED}"
name=\${file##*/}
echo "\${name%.deb} $architecture" >"$HOME/${INSTALLED}"
`,
  // Its kernel has one table, in a file. Scripts name paths as the machine has them.
  nft: `#!/bin/sh
table=$HOME/run/nftables
mkdir -p "$HOME/run"
for file; do :; done
if [ -e "$HOME$file" ]; then file=$HOME$file; fi
case $1 in
  --check) exec test -e "$file" ;;
  --file) if grep -q chain "$file"; then exec cp "$file" "$table"; else exec rm -f "$table"; fi ;;
  list) exec cat "$table" ;;
esac
`,
  systemctl: `#!/bin/sh
case $1 in
  show) echo 0 ;;
  disable) rm -f "$HOME/etc/systemd/system/multi-user.target.wants/$2" ;;
  *) exit 1 ;;
esac
`,
};

/** Which of the card's two systems runs, and which is the other one, is a line in a file: nothing is restarted for it. */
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

/** Where a simulated machine has these programs. */
export function programFolder(root: string): string {
  return join(root, "usr/bin");
}

/** Installs a version on a machine that has none yet, as its image would have brought it. */
export async function installFirstPackage(root: string, version: string, processor: string): Promise<void> {
  const architecture = processor === "arm64" ? "arm64" : "amd64";
  // Simulated machines are on no network that could have another address.
  await put(join(root, "usr/sbin/keepalived"), "#!/bin/sh\nexec sleep infinity\n", 0o755);
  for (const [name, text] of Object.entries(programs)) {
    await put(join(programFolder(root), name), text, 0o755);
  }
  await put(join(root, "usr/lib/pi-controller/second-system.sh"), SECOND_SYSTEM, 0o755);
  if ((await installed(root)) !== undefined) return;
  await put(join(root, "usr/lib/pi-controller-read-only-root/two-systems"), "", 0o644);
  await put(join(root, ".pi-controller/system/numbers"), "2 5\n", 0o644);
  await put(join(root, PACKAGES, `${version}.deb`), "The package of the first version\n", 0o600);
  await put(join(root, INSTALLED), `${version} ${architecture}\n`, 0o644);
}

/** `dpkg-query --show`. */
export async function queryPackage(root: string): Promise<ProgramResult> {
  const line = await installed(root);
  return line === undefined
    ? { exitCode: 1, stdout: "", stderr: "dpkg-query: no packages found matching pi-controller" }
    : done(`installed ${line}`);
}

/** `dpkg-deb --field`. */
export async function packageFields(root: string, path: string): Promise<ProgramResult> {
  try {
    const { architecture, version } = await readPackage(join(root, path));
    return done(`Package: pi-controller\nVersion: ${version}\nArchitecture: ${architecture}\n`);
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
