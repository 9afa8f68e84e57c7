import { existsSync, readFileSync } from "node:fs";
import { readdir, readFile, realpath } from "node:fs/promises";
import { join } from "node:path";
import { errorCode } from "@pi-controller/runtime";

/** Error codes that mean "absent", including a device that a driver lists but does not have. */
const ABSENT = new Set(["ENOENT", "ENOTDIR", "ENODEV", "ENXIO"]);

/** Text files and folders below a root: the machine's own, or a copy of another machine's files. */
export class FileTree {
  readonly root: string;

  constructor(root: string) {
    this.root = root;
  }

  /**
   * Reads a text file, stripping the NULs and trailing newlines that device trees and sysfs add. Undefined if it is
   * missing.
   *
   * @throws Error if the file exists but cannot be read
   */
  async text(path: string): Promise<string | undefined> {
    return orAbsent(async () => stripped(await readFile(join(this.root, path), "utf8")));
  }

  /**
   * Like `text`, for files that the kernel produces without waiting for a device. Reading them on the main thread
   * takes a fraction of the CPU time, because it needs no round trips through the thread pool.
   */
  quickText(path: string): Promise<string | undefined> {
    return orAbsent(async () => stripped(readFileSync(join(this.root, path), "utf8")));
  }

  /** Whether a file or folder exists. Blocks, so it is only for /proc and /sys. */
  has(path: string): boolean {
    return existsSync(join(this.root, path));
  }

  /** A decimal number in a file; undefined when there is no file, or no number in it. */
  async number(path: string): Promise<number | undefined> {
    const text = await this.text(path);
    return text !== undefined && /^-?\d+$/.test(text.trim()) ? Number(text) : undefined;
  }

  /** Raw contents, for the binary values of a device tree. */
  async bytes(path: string): Promise<Buffer | undefined> {
    return orAbsent(() => readFile(join(this.root, path)));
  }

  /** Names in a folder in natural order (`mmcblk2` before `mmcblk10`); none when there is no folder. */
  async list(path: string): Promise<string[]> {
    const names = await orAbsent(() => readdir(join(this.root, path)));
    return inNaturalOrder(names ?? []);
  }

  /** Resolves symbolic links, and returns the path as seen from the tree's root. */
  async resolve(path: string): Promise<string | undefined> {
    return orAbsent(async () => {
      const [root, target] = await Promise.all([realpath(this.root), realpath(join(this.root, path))]);
      return root === "/" ? target : target.slice(root.length);
    });
  }
}

function stripped(text: string): string {
  return text.replaceAll("\0", "").trimEnd();
}

async function orAbsent<T>(read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (ABSENT.has(errorCode(error) ?? "")) return undefined;
    throw error;
  }
}

/** Does not use `Intl.Collator`, whose code and tables would stay in an idle peer's memory. */
function inNaturalOrder(names: readonly string[]): string[] {
  return names
    .map((name) => ({
      name,
      key: name.toLowerCase().replaceAll(/\d+/g, (digits) => digits.padStart(20, "0")),
    }))
    .sort((one, other) => Number(one.key > other.key) - Number(one.key < other.key))
    .map(({ name }) => name);
}
