import { Reconciler, type ReconcilerComponents, SerialQueue } from "@pi-controller/runtime";

export interface FileContent<Content> {
  /** @returns undefined if the file does not exist */
  read(): Promise<Content | undefined>;
  write(content: Content): Promise<void>;
}

export interface SpillFileComponents<Content> extends ReconcilerComponents {
  readonly disk: FileContent<Content> & {
    /** Needed if `write` is not durable by itself. */
    sync?(): Promise<void>;
  };
  /** A place that outlives the process. */
  readonly memory: FileContent<Content> & { remove(): Promise<void> };
}

/**
 * A file for state that takes effect whether or not it can be saved. What the disk refuses is spilled into memory, where
 * the next process finds it, and moves to the disk as soon as that accepts it.
 */
export class SpillFile<Content> implements FileContent<Content> {
  readonly #components: SpillFileComponents<Content>;
  readonly #queue = new SerialQueue();
  readonly #retry: Reconciler;
  #spilled: Content | undefined;

  constructor(components: SpillFileComponents<Content>, { name }: { readonly name: string }) {
    this.#components = components;
    this.#retry = new Reconciler(components, {
      pass: () =>
        this.#queue.always(async () => {
          if (this.#spilled !== undefined) await this.#writeToDisk(this.#spilled);
        }),
      failureMessage: `Cannot save ${name}; it is kept in memory until the disk accepts it`,
    });
  }

  /** Whether a power cut would lose the latest write. */
  get isSpilled(): boolean {
    return this.#spilled !== undefined;
  }

  /** Call it before the first write. */
  read(): Promise<Content | undefined> {
    const { disk, memory } = this.#components;
    return this.#queue.always(async () => {
      this.#spilled ??= await memory.read();
      if (this.isSpilled) this.#retry.retryLater();
      return this.#spilled ?? disk.read();
    });
  }

  /** @throws only if the memory refuses the content too */
  write(content: Content): Promise<void> {
    return this.#queue.always(async () => {
      try {
        await this.#writeToDisk(content);
      } catch {
        // The retry logs the error.
        this.#spilled = content;
        this.#retry.retryLater();
        await this.#components.memory.write(content);
      }
    });
  }

  /** For a change that takes effect only once it is saved. @throws the disk's error; nothing has changed then */
  writeDurably(content: Content): Promise<void> {
    return this.#queue.always(() => this.#writeToDisk(content));
  }

  /** Removes the file with `removeFromDisk`, and then drops what was spilled. @throws the disk's error */
  remove(removeFromDisk: () => Promise<void>): Promise<void> {
    return this.#queue.always(async () => {
      await removeFromDisk();
      await this.#components.memory.remove();
      this.#spilled = undefined;
    });
  }

  /** Ends the retries, and waits for the writes that are under way. */
  async stop(): Promise<void> {
    this.#retry.stop();
    await this.#queue.drained();
  }

  async #writeToDisk(content: Content): Promise<void> {
    const { disk, memory } = this.#components;
    await disk.write(content);
    if (!this.isSpilled) return;
    await disk.sync?.();
    await memory.remove();
    this.#spilled = undefined;
  }
}
