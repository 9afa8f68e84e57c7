import { execFileSync } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { cardOffsets } from "./card-image.ts";
import type { ProtectedCard } from "./protected-card.ts";

/** Has read-only-root.sh make room for a second system. */
const MARK = "/usr/lib/pi-controller-read-only-root/two-systems";

/**
 * Emulates a Raspberry Pi's firmware for a card with two systems: it chooses which to boot from autoboot.txt and
 * cmdline.txt. The boot partitions are ext2, since the test kernel may lack FAT.
 */
export class TwoSystems {
  readonly #card: ProtectedCard;
  #isTrial = false;

  /** @param card before its first start, which makes room for the second system */
  constructor(card: ProtectedCard) {
    this.#card = card;
    const folder = mkdtempSync(join(dirname(card.image), "boot-"));
    writeFileSync(join(folder, "cmdline.txt"), "console=tty1 root=PARTUUID=00000000-02 rootwait\n");
    writeFileSync(join(folder, "bootcode.bin"), "first\n");
    writeFileSync(join(folder, "pi-controller.yaml"), "read-only-root: yes\nsecond-system: yes\n");
    const size = `${(cardOffsets.root - cardOffsets.boot) / 1024}K`;
    const options = ["-q", "-F", "-t", "ext2", "-E", `offset=${cardOffsets.boot}`, "-d", folder];
    execFileSync("mke2fs", [...options, card.image, size], { stdio: "pipe" });
    TwoSystems.request(card);
  }

  /** Enlarges a card, and has its first start make room for a second system. */
  static request({ image }: ProtectedCard): void {
    const system = `${image}?offset=${cardOffsets.root}`;
    execFileSync("debugfs", ["-w", "-R", `write /dev/null ${MARK}`, system], { stdio: "pipe" });
    execFileSync("truncate", ["--size=+3G", image]);
  }

  /** Starts the machine, after a restart that was asked for or a power cut. */
  start(commands: string, files?: Readonly<Record<string, string>>) {
    const system = this.#systemOf(this.bootPartition(this.#isTrial));
    this.#isTrial = false;
    const { restart, ...started } = this.#card.start(commands, files, system);
    this.#isTrial = restart === "0 tryboot";
    return { ...started, system, restart };
  }

  /** @see https://www.raspberrypi.com/documentation/computers/config_txt.html#autoboot-txt */
  bootPartition(isTrial: boolean): number {
    let counts = true;
    let partition = 1;
    for (const line of this.#debug(1, "cat autoboot.txt").split("\n")) {
      if (line.startsWith("[")) counts = line === "[all]" || (line === "[tryboot]" && isTrial);
      const chosen = /^boot_partition=([1-4])$/.exec(line)?.[1];
      if (counts && chosen !== undefined) partition = Number(chosen);
    }
    return partition;
  }

  #systemOf(bootPartition: number): number {
    const root = /\broot=PARTUUID=[0-9a-f]{8}-([0-9a-f]{2})/.exec(
      this.#debug(bootPartition, "cat cmdline.txt"),
    );
    return Number.parseInt(root?.[1] ?? "", 16);
  }

  #debug(partition: number, command: string): string {
    const { image } = this.#card;
    const table = execFileSync("sfdisk", ["--dump", image], { encoding: "utf8" });
    const sector = new RegExp(`${partition} : start= *(\\d+)`).exec(table)?.[1];
    const drive = `${image}?offset=${Number(sector) * 512}`;
    return execFileSync("debugfs", ["-R", command, drive], { encoding: "utf8", stdio: "pipe" });
  }
}
