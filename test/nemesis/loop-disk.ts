import { execFile } from "node:child_process";
import { mkdirSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

const run = promisify(execFile);
const SMALLEST_PIECE_BYTES = 4_096;

/** A file system in a file, which can be filled or stalled without affecting the rest of the machine. */
export class LoopDisk {
  /** Where it is mounted. */
  readonly directory: string;
  readonly #sizeBytes: number;
  #pieces = 0;

  private constructor(directory: string, sizeBytes: number) {
    this.directory = directory;
    this.#sizeBytes = sizeBytes;
  }

  /** @param parent where the file and the mount point are made, by this name */
  static async mount(parent: string, name: string, sizeMegabytes: number): Promise<LoopDisk> {
    const image = join(parent, `${name}.img`);
    const directory = join(parent, name);
    const sizeBytes = sizeMegabytes * 1024 * 1024;
    writeFileSync(image, "");
    truncateSync(image, sizeBytes);
    mkdirSync(directory);
    // Reserve no blocks for root, since the tests run as root and could otherwise write to a full disk.
    await run("mkfs.ext4", ["-q", "-F", "-m", "0", image]);
    await run("mount", ["-o", "loop", image, directory]);
    return new LoopDisk(directory, sizeBytes);
  }

  /** Takes all the space that is left, in ever smaller pieces. */
  async fill(): Promise<void> {
    let sizeBytes = this.#sizeBytes;
    while (sizeBytes >= SMALLEST_PIECE_BYTES) {
      const piece = join(this.directory, `ballast-${this.#pieces++}`);
      try {
        await run("fallocate", ["-l", String(sizeBytes), piece]);
      } catch {
        // A failed attempt may have taken some space, which the next one needs.
        rmSync(piece, { force: true });
        sizeBytes = Math.floor(sizeBytes / 2);
      }
    }
  }

  free(): void {
    for (let piece = 0; piece < this.#pieces; piece++) {
      rmSync(join(this.directory, `ballast-${piece}`), { force: true });
    }
    this.#pieces = 0;
  }

  /** Blocks every write and sync from now on, like a card that is busy internally. */
  async stall(): Promise<void> {
    await run("fsfreeze", ["--freeze", this.directory]);
  }

  async goOn(): Promise<void> {
    await run("fsfreeze", ["--unfreeze", this.directory]);
  }

  /** Works in any state. */
  async remove(): Promise<void> {
    // Fails harmlessly if the disk is not stalled.
    await this.goOn().catch(() => {});
    await run("umount", ["--lazy", this.directory]);
  }
}
