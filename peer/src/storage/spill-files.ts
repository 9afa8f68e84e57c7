import { existsSync } from "node:fs";
import { appendFile, mkdir, readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type StoredText, textAt } from "@pi-controller/feature/state";
import {
  errorCode,
  ifThere,
  type ReconcilerComponents,
  type Service,
  type UnsyncedPage,
  unsyncedPageFile,
  writePrivateFile,
} from "@pi-controller/runtime";
import { MeshError, type StorageProblem } from "@pi-controller/schema";
import { diskError, problemOfError } from "./disk-problem.ts";
import type { MemoryDirectory } from "./memory-directory.ts";
import { SpillFile, type SpillFileComponents } from "./spill-file.ts";

/** The subdirectory of the memory directory. */
export const SPILLED = "spilled";
/** The most that `unsyncedPageFile` reads. */
const RESERVED_PAGE_BYTES = 64 * 1024;

/** A member's `SpillFile`s. They are in the real data directory, even while the member runs from a working copy. */
export class SpillFiles implements Service {
  readonly name = "spill files";
  readonly #components: ReconcilerComponents;
  readonly #memory: MemoryDirectory;
  readonly #files: SpillFile<Uint8Array>[] = [];
  #lastProblem: StorageProblem = "failing";

  constructor(components: ReconcilerComponents, memory: MemoryDirectory) {
    this.#components = components;
    this.#memory = memory;
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    await Promise.all(this.#files.map((file) => file.stop()));
  }

  /** Why a file is only in memory; undefined if all are on the disk. */
  get problem(): StorageProblem | undefined {
    return this.#files.some(({ isSpilled }) => isSpilled) ? this.#lastProblem : undefined;
  }

  /** A text file that is replaced atomically. @param name its name in the data directory */
  text(name: string): Required<StoredText> {
    const path = join(this.#memory.dataDir, name);
    const onDisk = textAt(this.#memory.dataDir, name);
    const file = this.#open(name, {
      read: () => ifThere(readFile(path)),
      write: (bytes) => writePrivateFile(path, bytes),
    });
    return {
      ...onDisk,
      exists: () => onDisk.exists() || this.#isInMemory(name),
      async read() {
        const bytes = await file.read();
        return bytes && new TextDecoder().decode(bytes);
      },
      write: (text) => file.writeDurably(Buffer.from(text)),
      writeOrSpill: (text) => file.write(Buffer.from(text)),
      remove: () => file.remove(() => onDisk.remove()),
    };
  }

  /** A page whose space is reserved, so that a full disk still takes it. Its `sync` fails while it is spilled. */
  page(name: string): UnsyncedPage {
    const path = join(this.#memory.dataDir, name);
    const page = unsyncedPageFile({ path });
    const file = this.#open(name, { ...page, read: () => this.#readAndReserve(path) });
    return {
      read: async () => (await file.read()) ?? new Uint8Array(),
      write: (bytes) => file.write(bytes),
      sync: () => (file.isSpilled ? Promise.reject(diskError(this.#lastProblem, path)) : page.sync()),
      close: () => file.stop().then(() => page.close()),
    };
  }

  #isInMemory(name: string): boolean {
    const { path } = this.#memory;
    return path !== undefined && existsSync(join(path, SPILLED, name));
  }

  async #readAndReserve(path: string): Promise<Uint8Array | undefined> {
    const bytes = await ifThere(readFile(path));
    const missing = RESERVED_PAGE_BYTES - (bytes?.length ?? 0);
    if (missing > 0) {
      await appendFile(path, " ".repeat(missing), { mode: 0o600 }).catch((error: unknown) =>
        this.#components.logger.warn({ error, path }, "Could not reserve disk space"),
      );
    }
    return bytes;
  }

  #open(name: string, disk: SpillFileComponents<Uint8Array>["disk"]): SpillFile<Uint8Array> {
    const write = (bytes: Uint8Array) =>
      disk.write(bytes).catch((cause: unknown) => {
        this.#lastProblem = problemOfError(cause);
        // The cause names a random temporary file, so every retry would be logged as a new error.
        throw new MeshError("UNAVAILABLE", `The write failed with ${errorCode(cause)}`, { cause });
      });
    const memory = inMemory(this.#memory, name);
    const file = new SpillFile({ ...this.#components, disk: { ...disk, write }, memory }, { name });
    this.#files.push(file);
    return file;
  }
}

function inMemory(memory: MemoryDirectory, name: string): SpillFileComponents<Uint8Array>["memory"] {
  const pathIn = (directory: string) => join(directory, SPILLED, name);
  return {
    read: async () => (memory.path === undefined ? undefined : ifThere(readFile(pathIn(memory.path)))),
    async write(bytes) {
      const path = pathIn(await memory.ensure());
      await mkdir(dirname(path), { recursive: true });
      await writePrivateFile(path, bytes);
    },
    async remove() {
      if (memory.path !== undefined) await rm(pathIn(memory.path), { force: true });
    },
  };
}
