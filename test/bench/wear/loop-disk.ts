import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { basename } from "node:path";

/** The file is sparse, so it only uses the space that is written. */
const BYTES = 1_000_000_000;
/** /sys/block/*\/stat counts these. */
const SECTOR_BYTES = 512;

/** A dedicated ext4 disk, like a Pi's card, whose writes the kernel counts. Needs root. */
export class LoopDisk {
  readonly path: string;
  readonly #device: string;

  /** @param path the mount point, which is created; the backing file is kept next to it */
  constructor(path: string) {
    this.path = path;
    const image = `${path}.img`;
    writeFileSync(image, "");
    truncateSync(image, BYTES);
    mkdirSync(path);
    // Otherwise the kernel keeps initializing the file system for minutes.
    const atOnce = ["-E", "lazy_itable_init=0,lazy_journal_init=0"];
    execFileSync("mkfs.ext4", ["-q", ...atOnce, image]);
    this.#device = execFileSync("losetup", ["--find", "--show", image], { encoding: "utf8" }).trim();
    try {
      execFileSync("mount", ["-o", "noatime", this.#device, path]);
    } catch (error) {
      execFileSync("losetup", ["--detach", this.#device]);
      throw error;
    }
  }

  /** Bytes written to the disk, including the file system's journal. */
  writtenBytes(): number {
    const fields = readFileSync(`/sys/block/${basename(this.#device)}/stat`, "utf8")
      .trim()
      .split(/\s+/);
    return Number(fields[6]) * SECTOR_BYTES;
  }

  /** The same, including data that is still cached in memory. */
  syncedBytes(): number {
    execFileSync("sync", ["--file-system", this.path]);
    return this.writtenBytes();
  }

  /** Once nobody uses it any more. */
  remove(): void {
    execFileSync("umount", [this.path]);
    execFileSync("losetup", ["--detach", this.#device]);
  }
}
