// What an interrupted first pass has received, for the next attempt. Each file is named by a key that the sender derives from
// its stamp, so a file that has changed since is never taken.
import { hash } from "node:crypto";
import { link, lstat, lutimes, mkdir, readdir, realpath, rename, truncate } from "node:fs/promises";
import { dirname } from "node:path";
import { ifThere } from "@pi-controller/runtime";
import { type AppData, flush } from "../app-data.ts";
import { LEFTOVERS } from "../kept.ts";
import { listStores } from "../stores.ts";
import { type Entry, pathIn } from "./listing.ts";

/** The bytes that the receiver has of each file, by key. */
export type Inventory = ReadonlyMap<string, number>;

export const keyOf = (part: string, { stamp }: Entry): string =>
  hash("sha256", `${part} ${stamp}`).slice(0, 32);

/** One line for each leftover on any disk: its key and its size. */
export async function inventoryText(data: AppData): Promise<string> {
  const lines: string[] = [];
  for (const store of await listStores(data))
    for (const key of (await ifThere(readdir(`${store}/${LEFTOVERS}`))) ?? [])
      lines.push(`${key} ${(await lstat(`${store}/${LEFTOVERS}/${key}`)).size}\n`);
  return lines.join("");
}

export function parseInventory(text: string): Inventory {
  return new Map([...text.matchAll(/^(\w+) (\d+)$/gm)].map(([, key = "", size]) => [key, Number(size)]));
}

/** Follows the first pass of one part, so that its files can be kept if it breaks off. */
export class Leftovers {
  readonly #data: AppData;
  readonly #tree: string;
  readonly #pool: string;
  /** The files of the archive, in its order. */
  readonly #archived: { readonly key: string; readonly path: string }[] = [];
  /** How much of each large file has arrived, by key. */
  readonly #large = new Map<string, { readonly path: string; readonly bytes: number }>();
  /** The folders of the tree that are known to be no links. */
  readonly #folders = new Set(["."]);

  /** @param folder the real path of the part's scratch folder */
  constructor(data: AppData, folder: string) {
    this.#data = data;
    this.#tree = `${folder}/first`;
    this.#pool = `${dirname(dirname(folder))}/${LEFTOVERS}`;
  }

  noteArchived(file: { readonly key: string; readonly path: string }): void {
    this.#archived.push(file);
  }

  noteLarge(key: string, path: string, bytes: number): void {
    this.#large.set(key, { path, bytes });
  }

  /** Puts the start of a large file at `path`. */
  async takeLarge(key: string, path: string): Promise<void> {
    await rename(`${this.#pool}/${key}`, path);
  }

  /** Puts a whole file into the tree. It also stays a leftover, in case this attempt breaks off too. */
  async take(key: string, path: string): Promise<void> {
    await this.#ensureFolder(dirname(path));
    const parent = pathIn(this.#tree, dirname(path));
    const { atimeMs, mtimeMs } = await lstat(parent);
    await link(`${this.#pool}/${key}`, pathIn(this.#tree, path));
    await lutimes(parent, atimeMs / 1_000, mtimeMs / 1_000);
  }

  /** Moves what has arrived out of the scratch space. Call it once tar has ended. */
  async keep(): Promise<void> {
    const files: { readonly key: string; readonly from: Buffer | string }[] = [];
    for (const { key, path } of this.#archived) {
      const from = pathIn(this.#tree, path);
      if (await isPlainFile(from)) files.push({ key, from });
    }
    // tar may have been stopped in the middle of it.
    files.pop();
    for (const [key, { bytes, path }] of this.#large) {
      await truncate(path, bytes);
      files.push({ key, from: path });
    }
    if (files.length === 0) return;
    // First, so that a power cut cannot leave a key without its data.
    await flush(this.#data.access, this.#tree);
    await mkdir(this.#pool, { recursive: true, mode: 0o700 });
    for (const { from, key } of files) await ifThere(rename(from, `${this.#pool}/${key}`));
  }

  /** The archive lacks a folder that has changed while it was read. */
  async #ensureFolder(path: string): Promise<void> {
    if (this.#folders.has(path)) return;
    await this.#ensureFolder(dirname(path));
    const found = await ifThere(lstat(pathIn(this.#tree, path)));
    if (found === undefined) await mkdir(pathIn(this.#tree, path));
    else if (!found.isDirectory()) throw new Error("a path leads through a link");
    this.#folders.add(path);
  }
}

/** The sender has named the path, so no link on the way may be followed. */
async function isPlainFile(path: Buffer): Promise<boolean> {
  const real = await realpath(path, "buffer").catch(() => undefined);
  return real?.equals(path) === true && (await lstat(path)).isFile();
}
