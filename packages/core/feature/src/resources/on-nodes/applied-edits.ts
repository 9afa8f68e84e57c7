import { type Logger, SharedWrite, type Unsubscribe } from "@pi-controller/runtime";
import type { StateMap } from "../../state/index.ts";
import type { Applied } from "./behaviour.ts";

/** What this node has applied, by id. It goes on in memory if its file fails, because a stop must work even on a bad disk. */
export class AppliedEdits {
  readonly #logger: Logger;
  readonly #file: StateMap<Applied> | undefined;
  readonly #entries = new Map<string, Applied>();
  readonly #writes = new SharedWrite(() => this.#write());
  #flushed = Promise.resolve();
  #isDirty = false;

  constructor(logger: Logger, file: StateMap<Applied> | undefined) {
    this.#logger = logger;
    this.#file = file;
  }

  /** Never rejects. A file that is unreadable now is read later, until the result is called. */
  async load(): Promise<Unsubscribe> {
    const file = this.#file;
    if (file === undefined) return () => {};
    await file.load().then(
      () => this.#read(file),
      (error: unknown) => this.#logger.warn({ error }, "Could not read which edits this node has applied"),
    );
    return file.onReadable(() => {
      this.#read(file);
      return file.replace(this.#entries);
    });
  }

  /** Whether the file may have had entries that `load` has not read. */
  get isIncomplete(): boolean {
    return this.#file !== undefined && (this.#file.wasDamaged || this.#file.isUnreadable);
  }

  get(id: string): Applied | undefined {
    return this.#entries.get(id);
  }

  /** Changes only memory; see `flush`. */
  set(id: string, applied: Applied): void {
    this.#entries.set(id, applied);
    this.#isDirty = true;
  }

  /** Resolves once the write of all entries so far has ended. Never rejects. */
  flush(): Promise<void> {
    if (this.#isDirty) this.#flushed = this.#writes.add();
    return this.#flushed;
  }

  async #write(): Promise<void> {
    this.#isDirty = false;
    await this.#file?.replace(this.#entries).catch((error: unknown) => {
      this.#logger.warn({ error }, "Could not save which edits this node has applied");
    });
  }

  #read(file: StateMap<Applied>): void {
    for (const [id, applied] of file.all())
      if (applied.version > (this.get(id)?.version ?? -Infinity)) this.#entries.set(id, applied);
  }
}
