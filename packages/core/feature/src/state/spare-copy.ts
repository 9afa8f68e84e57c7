import type { ManagedFile } from "@pi-controller/schema";
import type { StateDisk, StoredText } from "./disk.ts";

/**
 * A sealed file is authenticated as a whole, so one changed byte would cost all its secrets. It is therefore stored twice,
 * unless it spills: such a file is written too often.
 *
 * @returns the name of the second copy, if the file has one
 */
export function spareNameOf({ isSealed, name, whenFull }: ManagedFile): string | undefined {
  return isSealed && whenFull === "refuse" ? `${name}.spare` : undefined;
}

/** The second copy of a sealed file. Writing it never rejects, because the file works without it. */
export class SpareCopy {
  readonly #stored: StoredText;

  private constructor(stored: StoredText) {
    this.#stored = stored;
  }

  static of(file: ManagedFile, disk: StateDisk): SpareCopy | undefined {
    const name = spareNameOf(file);
    return name === undefined ? undefined : new SpareCopy(disk.open({ ...file, name }));
  }

  exists(): boolean {
    return this.#stored.exists();
  }

  /** @returns undefined if it is missing. Rejects with the disk's error. */
  async read(): Promise<string | undefined> {
    return this.exists() ? this.#stored.read() : undefined;
  }

  /** Updates a copy that is damaged, or that a power cut or an older release has left behind the file. */
  async catchUp(text: string | undefined): Promise<void> {
    if ((await this.read().catch(() => undefined)) !== text) await this.replace(text);
  }

  /** @param text undefined removes the copy */
  async replace(text: string | undefined): Promise<void> {
    if (text === undefined) return this.#stored.remove().catch(() => {});
    // An outdated copy could bring back a deleted secret.
    await this.#stored.write(text).catch(() => this.replace(undefined));
  }
}
