import { ClassicLevel, type KeyIteratorOptions } from "classic-level";
import { keyEncoding } from "y-leveldb";

/** LevelDB keeps this much of the latest writes in memory, and replays them at a start. Its default is 4 MB. */
const WRITE_BUFFER_BYTES = 1024 * 1024;

type Operation =
  | { readonly type: "put"; readonly key: unknown; readonly value: unknown }
  | { readonly type: "del"; readonly key: unknown };

/**
 * The database under y-leveldb, which would write each key by itself and without a sync. Here `put`, `del` and `clear` only
 * collect changes, which reads do not see, and `transact` writes them as one synced batch.
 */
export class BatchedLevel extends ClassicLevel<unknown, unknown> {
  #collected: Operation[] = [];
  /** Restores the keys of a transaction that has failed. */
  #undo: Operation[] = [];

  constructor(path: string) {
    super(path, {
      keyEncoding: { ...keyEncoding, encode: (key) => keyEncoding.encode(key as (string | number)[]) },
      valueEncoding: "buffer",
      writeBufferSize: WRITE_BUFFER_BYTES,
    });
    // Without this flag, which Level no longer sets, y-leveldb would delete a document in a batch of its own.
    Object.assign(this.supports, { clear: true });
  }

  override async put(key: unknown, value: unknown): Promise<void> {
    this.#collected.push({ type: "put", key, value });
  }

  override async del(key: unknown): Promise<void> {
    this.#collected.push({ type: "del", key });
  }

  override async clear(range: KeyIteratorOptions<unknown> = {}): Promise<void> {
    for (const key of await this.keys(range).all()) await this.del(key);
  }

  /** @param confirm runs once the batch is durable. If it fails, so does the transaction */
  async transact(collect: () => Promise<void>, confirm: () => Promise<void>): Promise<void> {
    await this.rollBack();
    this.#collected = [];
    await collect();
    const operations = this.#collected.splice(0);
    const before = await this.getMany(operations.map(({ key }) => key));
    this.#undo = operations.map(({ key }, index) => {
      const value = before[index];
      return value === undefined ? { type: "del", key } : { type: "put", key, value };
    });
    await this.batch(operations, { sync: true });
    await confirm();
    this.#undo = [];
  }

  /**
   * Undoes a failed transaction, if there is one. After a failed write, LevelDB must be reopened, and may then replay that very
   * write from its log.
   */
  async rollBack(): Promise<void> {
    if (this.#undo.length === 0) return;
    await this.close();
    await this.open();
    await this.batch(this.#undo, { sync: true });
    this.#undo = [];
  }
}
