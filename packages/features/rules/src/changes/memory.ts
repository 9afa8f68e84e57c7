import type { StateMap } from "@pi-controller/feature/state";
import { type Logger, SharedWrite, type Unsubscribe } from "@pi-controller/runtime";

/** Versioned entries in a state file. It goes on in memory if the file fails, because a rule must be disabled even on a bad disk. */
export class Memory<Entry extends { readonly version: number }> {
  readonly #logger: Logger;
  readonly #file: StateMap<Entry>;
  readonly #entries = new Map<string, Entry>();
  readonly #writes = new SharedWrite(() => this.#write());
  #flushed = Promise.resolve();
  #isDirty = false;

  constructor(logger: Logger, file: StateMap<Entry>) {
    this.#logger = logger;
    this.#file = file;
  }

  /** Never rejects. A file that is unreadable now is read later, until the result is called. */
  async load(): Promise<Unsubscribe> {
    await this.#file.load().then(
      () => this.#read(),
      (error: unknown) => this.#logger.warn({ error }, "Could not read the changes of rules"),
    );
    return this.#file.onReadable(() => {
      this.#read();
      return this.#file.replace(this.#entries);
    });
  }

  all(): Entry[] {
    return [...this.#entries.values()];
  }

  get(name: string): Entry | undefined {
    return this.#entries.get(name);
  }

  /** Changes only memory; see `flush`. */
  async put(name: string, entry: Entry): Promise<void> {
    this.#entries.set(name, entry);
    this.#isDirty = true;
  }

  /** Resolves once the write of all entries so far has ended. Never rejects. */
  flush(): Promise<void> {
    if (this.#isDirty) this.#flushed = this.#writes.add();
    return this.#flushed;
  }

  async #write(): Promise<void> {
    this.#isDirty = false;
    await this.#file.replace(this.#entries).catch((error: unknown) => {
      this.#logger.warn({ error }, "Could not save the changes of rules");
    });
  }

  #read(): void {
    for (const [name, entry] of this.#file.all())
      if (entry.version > (this.get(name)?.version ?? -Infinity)) this.#entries.set(name, entry);
  }
}
