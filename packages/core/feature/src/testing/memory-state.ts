import { dirname } from "node:path";
import { type ReconcilerComponents, seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import type { ManagedFile, ManagedKeyOf, Manifest } from "@pi-controller/schema";
import { type State, type StateDisk, StateStore, type StoredText } from "../state/index.ts";

/** A disk for state files that needs no I/O. Keep it across a restart. */
export class MemoryDisk implements StateDisk {
  /** By file name. */
  readonly texts = new Map<string, string>();
  /** The names of the files whose reads fail with EIO. */
  readonly unreadable = new Set<string>();
  /** Makes writes fail with ENOSPC, unless they may spill. */
  isFull = false;
  /** Runs before every write, which it can count, delay or fail. */
  beforeWrite: (name: string) => void | Promise<void> = () => {};

  open({ name, whenFull }: ManagedFile): StoredText {
    const put = async (text: string | undefined): Promise<void> => {
      await this.beforeWrite(name);
      if (text === undefined) this.texts.delete(name);
      else this.texts.set(name, text);
    };
    const checkWritable = () => (this.isFull ? failure("ENOSPC") : Promise.resolve());
    return {
      exists: () => this.texts.has(name),
      read: async () => (this.unreadable.has(name) ? failure("EIO") : this.texts.get(name)),
      write: (text) => (this.isFull ? failure("ENOSPC") : put(text)),
      ...(whenFull === "spill" && { writeOrSpill: put }),
      checkWritable,
      remove: () => put(undefined),
      copyAside: async (suffix) => {
        await checkWritable();
        this.texts.set(name + suffix, this.texts.get(name) ?? "");
      },
    };
  }

  async list(directory: string): Promise<readonly string[]> {
    return [...this.texts.keys()].filter((name) => dirname(name) === directory);
  }
}

/**
 * The real `context.state` of one run, for a unit test. Sealed files are stored as plain text.
 *
 * @param components pass a clock to have unreadable files tried again
 */
export function memoryState<Declared extends Pick<Manifest, "stateFiles">>(
  manifest: Declared,
  disk: StateDisk = new MemoryDisk(),
  {
    clock = new VirtualClock(),
    logger = silentLogger,
    random = seededRandom(1),
  }: Partial<ReconcilerComponents> = {},
): State<ManagedKeyOf<Declared>> {
  const store = new StateStore({ clock, disk, logger, random }, Object.values(manifest.stateFiles ?? {}));
  return store.of(manifest, { seal: (text) => text, open: (text) => text });
}

function failure(code: string): Promise<never> {
  return Promise.reject(Object.assign(new Error(`${code}: the simulated disk has failed`), { code }));
}
