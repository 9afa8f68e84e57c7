import { type FSWatcher, watch } from "node:fs";
import { type Clock, sleepUntilWoken } from "@pi-controller/runtime";

/** Lets a loop sleep until something changes in some directories. A change between two sleeps is not missed. */
export class DirectoryWatch implements Disposable {
  readonly #clock: Clock;
  readonly #directories: ReadonlySet<string>;
  readonly #watchers = new Map<string, FSWatcher>();
  #hasChanged = false;
  #wake: (() => void) | undefined;

  constructor(clock: Clock, directories: readonly string[]) {
    this.#clock = clock;
    this.#directories = new Set(directories);
  }

  /** May return early, so check the condition again. Rejects if `signal` aborts. */
  async sleep(maxMs: number, signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    for (const directory of this.#directories) this.#watch(directory);
    if (!this.#hasChanged) {
      const observe = (wake: () => void) => {
        this.#wake = wake;
        return () => {
          this.#wake = undefined;
        };
      };
      await sleepUntilWoken(this.#clock, maxMs, observe, signal);
    }
    this.#hasChanged = false;
  }

  [Symbol.dispose](): void {
    for (const watcher of this.#watchers.values()) watcher.close();
  }

  #watch(directory: string): void {
    if (this.#watchers.has(directory)) return;
    const onChange = () => {
      this.#hasChanged = true;
      this.#wake?.();
    };
    try {
      this.#watchers.set(directory, watch(directory, onChange).on("error", onChange));
      // It may have changed since the caller last looked.
      this.#hasChanged = true;
    } catch {
      // The directory does not exist, or inotify is at its limit. The caller then polls every `maxMs`.
    }
  }
}
