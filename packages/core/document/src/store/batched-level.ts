import { isDeepStrictEqual } from "node:util";
import { ClassicLevel } from "classic-level";
import { keyEncoding } from "y-leveldb";

/** LevelDB keeps this much of the latest writes in memory, and replays them at a start. Its default is 4 MB. */
const WRITE_BUFFER_BYTES = 1024 * 1024;

/** A key without a value is absent. */
interface Entry {
  readonly key: unknown;
  readonly value: Buffer | undefined;
}

/**
 * The database under y-leveldb, which would write each key by itself and without a sync. Here `put` and `del` only
 * collect changes, which reads do not see, and `transact` writes them as one synced batch.
 */
export class BatchedLevel extends ClassicLevel<unknown, Buffer> {
  #collected: Entry[] = [];
  /** What the keys of a failed transaction held before it. */
  #undo: Entry[] = [];

  constructor(path: string) {
    super(path, {
      keyEncoding: { ...keyEncoding, encode: (key) => keyEncoding.encode(key as (string | number)[]) },
      valueEncoding: "buffer",
      writeBufferSize: WRITE_BUFFER_BYTES,
    });
  }

  override async put(key: unknown, value: unknown): Promise<void> {
    this.#collected.push({ key, value: value as Buffer });
  }

  override async del(key: unknown): Promise<void> {
    this.#collected.push({ key, value: undefined });
  }

  /**
   * @param collect should end with a small value, because a rollback always rewrites the last key
   * @param confirm runs once the batch is durable. If it fails, so does the transaction
   */
  async transact(collect: () => Promise<void>, confirm: () => Promise<void>): Promise<void> {
    await this.rollBack();
    this.#collected = [];
    await collect();
    const entries = this.#collected.splice(0);
    const before = await this.#storedValues(entries);
    this.#undo = entries.map(({ key }, index) => ({ key, value: before[index] }));
    await this.#write(entries);
    await confirm();
    this.#undo = [];
  }

  /**
   * Undoes a failed transaction, if there is one. After a failed write, LevelDB must be reopened, and may then replay that very
   * write from its log. It usually does not on a full disk, which has no room for needless copies, so only changed keys are
   * restored. The last key is always written, so that success shows that the disk takes writes.
   */
  async rollBack(): Promise<void> {
    if (this.#undo.length === 0) return;
    await this.close();
    await this.open();
    const stored = await this.#storedValues(this.#undo);
    const last = this.#undo.at(-1);
    await this.#write(
      this.#undo.filter((entry, index) => entry === last || !isDeepStrictEqual(entry.value, stored[index])),
    );
    this.#undo = [];
  }

  #storedValues(entries: readonly Entry[]): Promise<(Buffer | undefined)[]> {
    const keys = entries.map(({ key }) => key);
    return this.getMany(keys, { fillCache: false });
  }

  #write(entries: readonly Entry[]): Promise<void> {
    return this.batch(
      entries.map(({ key, value }) =>
        value === undefined ? { type: "del", key } : { type: "put", key, value },
      ),
      { sync: true },
    );
  }
}
