import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const SCRIPT = fileURLToPath(
  new URL("../../packaging/files/usr/lib/pi-controller/read-only-root.sh", import.meta.url),
);
const PROGRAM = "usr/lib/pi-controller-read-only-root/init";

/**
 * Emulates a card's boot between the kernel and systemd, in separate namespaces, and runs some commands instead of systemd.
 * $1 is the image, $2 the machine's /run directory, and $3 the number of the system partition.
 */
const START = `
  disk=$(losetup --find --show "$1")
  trap 'partx --delete "$disk"; losetup --detach "$disk"' EXIT
  partx --add "$disk"
  unshare --mount --pid --fork sh -euc '
    mkdir "$2/root" && mount -o ro "$1p$3" "$2/root" && cd "$2/root"
    for each in "dev devtmpfs" "proc proc" "sys sysfs"; do set -- "$1" "$2" $each; mount -t "$4" "$3" "$3"; done
    mount --bind "$2/console" dev/console
    mount --bind "$2" run
    pivot_root . mnt
    cd / && umount --lazy /mnt
    exec chroot . /${PROGRAM} quiet
  ' sh "$disk" "$2" "$3"
`;

/** A card with a read-only system partition. */
export class ProtectedCard {
  readonly image: string;
  readonly #run: string;

  /** @param image of a system that has been changed by \`prepare\` */
  constructor(image: string) {
    this.image = image;
    this.#run = join(dirname(image), "run");
  }

  /** Installs the program that runs before systemd, and a replacement for systemd, in a mounted system. */
  static prepare(system: string): void {
    mkdirSync(dirname(join(system, PROGRAM)), { recursive: true });
    writeFileSync(join(system, PROGRAM), readFileSync(SCRIPT), { mode: 0o755 });
    rmSync(join(system, "usr/sbin/init"), { force: true });
    const programs = {
      init: "sh /run/commands > /run/output 2>&1",
      reboot: `printf '%s' "\${1-plain}" > /run/restart`,
    };
    for (const [name, text] of Object.entries(programs)) {
      const path = join(system, "usr/sbin", name);
      rmSync(path, { force: true });
      writeFileSync(path, `#!/bin/sh\n${text}\nexit 0\n`, { mode: 0o755 });
    }
  }

  /**
   * Boots a machine from the card.
   *
   * @param system number of its partition
   * @returns the commands' output, the reason if the card is not protected, and the argument of any reboot that they
   *   requested
   */
  start(commands: string, files: Readonly<Record<string, string>> = {}, system = 2) {
    rmSync(this.#run, { recursive: true, force: true });
    mkdirSync(this.#run);
    for (const [name, from] of Object.entries(files)) execFileSync("cp", [from, join(this.#run, name)]);
    writeFileSync(join(this.#run, "commands"), commands);
    writeFileSync(join(this.#run, "console"), "");
    execFileSync("sh", ["-euc", START, "sh", this.image, this.#run, String(system)], { stdio: "pipe" });
    const read = (name: string) => {
      const path = join(this.#run, name);
      return existsSync(path) ? readFileSync(path, "utf8").trim() : undefined;
    };
    return {
      output: readFileSync(join(this.#run, "output"), "utf8"),
      problem: read("pi-controller-read-only-root"),
      restart: read("restart"),
    };
  }
}
