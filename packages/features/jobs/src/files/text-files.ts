import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { SerialQueue, writePrivateFile } from "@pi-controller/runtime";
import type { TextsPort } from "../ports.ts";

/** One file for each text, in a directory that the first one creates. */
export class TextFiles implements TextsPort {
  readonly #directory: string;
  readonly #changes = new SerialQueue();
  #names: Set<string> | undefined;

  constructor(directory: string) {
    this.#directory = directory;
  }

  read(digest: string): Promise<string | undefined> {
    return readFile(join(this.#directory, digest), "utf8").catch(() => undefined);
  }

  add(digest: string, text: string): Promise<void> {
    return this.#changes.run(async () => {
      const names = await this.#list();
      if (names.has(digest)) return;
      await mkdir(this.#directory, { recursive: true, mode: 0o700 });
      await writePrivateFile(join(this.#directory, digest), text);
      names.add(digest);
    });
  }

  removeExcept(needed: () => ReadonlySet<string | undefined>): Promise<void> {
    return this.#changes.run(async () => {
      const names = await this.#list();
      const kept = needed();
      for (const name of [...names].filter((each) => !kept.has(each))) {
        await rm(join(this.#directory, name), { force: true });
        names.delete(name);
      }
    });
  }

  async #list(): Promise<Set<string>> {
    this.#names ??= new Set(existsSync(this.#directory) ? await readdir(this.#directory) : []);
    return this.#names;
  }
}
