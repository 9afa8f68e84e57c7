import type { StateDisk, StoredText } from "@pi-controller/feature/state";

/** A state file that a test can edit, delay and break, apart from the others. It never spills. */
export class MemoryFile implements StoredText {
  text: string | undefined;
  damagedCopy: string | undefined;
  writes = 0;
  isFull = false;
  isUnreadable = false;
  /** Runs before each write that changes the text, to delay or fail it. */
  beforeWrite: () => Promise<void> = async () => {};

  exists(): boolean {
    return this.text !== undefined;
  }

  async read(): Promise<string | undefined> {
    if (this.isUnreadable) throw Object.assign(new Error("Input/output error"), { code: "EIO" });
    return this.text;
  }

  async write(text: string | undefined): Promise<void> {
    await this.checkWritable();
    if (text !== this.text) await this.beforeWrite();
    this.text = text;
    this.writes++;
  }

  async checkWritable(): Promise<void> {
    if (this.isFull) throw Object.assign(new Error("No space left on device"), { code: "ENOSPC" });
  }

  remove(): Promise<void> {
    return this.write(undefined);
  }

  async copyAside(): Promise<void> {
    this.damagedCopy = this.text;
  }
}

/** @param files by name; any other file starts empty */
export function diskWith(files: Readonly<Record<string, MemoryFile>>): StateDisk {
  return { open: ({ name }) => files[name] ?? new MemoryFile(), list: async () => [] };
}
