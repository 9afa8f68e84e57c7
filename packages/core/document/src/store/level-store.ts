import { mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { errorCode } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { getLevelUpdates, getLevelUpdatesKeys, LeveldbPersistence } from "y-leveldb";
import { BatchedLevel } from "./batched-level.ts";
import { checkDirectory, DATABASE, writeMarker } from "./level-directory.ts";
import { damagedError, toMeshError } from "./level-errors.ts";
import { type LogChange, STORAGE_LOG, type Store, type StoredLog } from "./store.ts";

/** Keys of y-leveldb's metadata, under the document name `STORAGE_LOG`. */
const STATE = "state";
const DIGEST = "digest";

/** How much is read in one trip to the thread pool. LevelDB's default is 16 KiB. */
const READ_BYTES = 512 * 1024;

/** By log. */
type Checksums = Map<string, number>;

/** The net effect of a write on one log. A log that is cleared and gets no entries is dropped. */
interface NetChange {
  readonly isCleared: boolean;
  readonly entries: Uint8Array[];
}

interface Opened {
  readonly level: BatchedLevel;
  readonly persistence: LeveldbPersistence;
  hasMarker: boolean;
  /** Undefined until the logs have been read. */
  checksums?: Checksums;
}

export interface LevelStoreOptions extends Pick<Store, "localRefusal"> {
  /** Created if missing. Must contain nothing else. */
  readonly directory: string;
}

/**
 * Stores each document's log with y-leveldb, under the log's name.
 *
 * Each write also stores a digest of all logs. LevelDB does not verify its tables, and it skips up to 32 KiB of damage in its own
 * log and carries on. Either yields a state that never existed, and so does not match the digest. A lost end of that log takes
 * its digests with it and leaves a valid earlier state, as a power cut may.
 */
export function levelStore(options: LevelStoreOptions): Store {
  return new LevelStore(options);
}

class LevelStore implements Store {
  readonly localRefusal: Error | undefined;
  readonly #directory: string;
  #opened: Opened | undefined;

  constructor(options: LevelStoreOptions) {
    this.#directory = options.directory;
    this.localRefusal = options.localRefusal;
  }

  async open(): Promise<void> {
    const path = join(this.#directory, DATABASE);
    try {
      // LevelDB's files are world-readable, and they hold users' sealed keys.
      await mkdir(path, { recursive: true, mode: 0o700 });
      const hasMarker = (await checkDirectory(this.#directory)) !== undefined;
      const level = new BatchedLevel(path);
      await level.open();
      this.#opened = { level, persistence: persistenceOn(level), hasMarker };
    } catch (error) {
      throw toMeshError(error, this.#directory);
    }
  }

  async *read(): AsyncIterable<StoredLog> {
    for (const stored of await this.#use((opened) => this.#readChecked(opened))) {
      yield stored;
      // Loading a thousand documents in one turn would block the main thread.
      await setImmediate();
    }
  }

  write(changes: readonly LogChange[]): Promise<void> {
    return this.#use(async (opened) => {
      const checksums = new Map(opened.checksums ?? checksumsOf(await this.#readChecked(opened)));
      const collect = async () => {
        for (const [log, change] of netChanges(changes)) {
          // Clearing a new log would cost a trip to the thread pool for nothing.
          await writeLog(opened, log, { ...change, isCleared: change.isCleared && checksums.has(log) });
          noteChange(checksums, log, change);
        }
        await opened.persistence.setMeta(STORAGE_LOG, DIGEST, digestOf(checksums));
      };
      await opened.level.transact(collect, async () => {
        if (!opened.hasMarker) await writeMarker(this.#directory);
      });
      opened.hasMarker = true;
      opened.checksums = checksums;
    });
  }

  probe(): Promise<void> {
    return this.#use(({ level }) => level.rollBack());
  }

  async setAside(suffix: string): Promise<string> {
    await this.close();
    const target = `${this.#directory}.${suffix}`;
    try {
      await rename(this.#directory, target);
    } catch (error) {
      throw toMeshError(error, this.#directory);
    }
    await this.open();
    return target;
  }

  async close(): Promise<void> {
    const opened = this.#opened;
    this.#opened = undefined;
    await opened?.persistence.destroy();
  }

  async #use<Result>(work: (opened: Opened) => Promise<Result>): Promise<Result> {
    if (this.#opened === undefined) throw new MeshError("UNAVAILABLE", "The store is not open");
    try {
      return await work(this.#opened);
    } catch (error) {
      throw toMeshError(error, this.#directory);
    }
  }

  /** Checks all logs before returning any, so that Yjs never decodes damaged bytes. */
  async #readChecked(opened: Opened): Promise<readonly StoredLog[]> {
    await opened.level.rollBack();
    const { logs, digest } = await readLogs(opened).catch((error: unknown) => {
      // Errors of the disk have a code, and those of y-leveldb's decoders have none.
      throw errorCode(error) === undefined ? damagedError(this.#directory, error) : error;
    });
    const checksums = checksumsOf(logs);
    if (digest !== digestOf(checksums) && !(await isNew(opened))) throw damagedError(this.#directory);
    opened.checksums = checksums;
    return logs;
  }
}

function persistenceOn(level: BatchedLevel): LeveldbPersistence {
  // y-leveldb calls this with `new`, which yields the object that a function returns.
  function Level(): BatchedLevel {
    return level;
  }
  return new LeveldbPersistence(level.location, { Level });
}

async function isNew({ level, hasMarker }: Opened): Promise<boolean> {
  return !hasMarker && (await level.values({ limit: 1 }).all()).length === 0;
}

async function readLogs({ level, persistence }: Opened): Promise<{ logs: StoredLog[]; digest: unknown }> {
  const logs: StoredLog[] = [];
  // Not `getYDoc`, which compacts a long log, and so writes.
  for (const log of await persistence.getAllDocNames()) {
    const entries = await getLevelUpdates(level, log, { fillCache: false, highWaterMarkBytes: READ_BYTES });
    logs.push({ log, entries });
  }
  const state: unknown = await persistence.getMeta(STORAGE_LOG, STATE);
  if (state instanceof Uint8Array) logs.push({ log: STORAGE_LOG, entries: [state] });
  return { logs, digest: await persistence.getMeta(STORAGE_LOG, DIGEST) };
}

/** Call it once for each log of a transaction, because y-leveldb does not see what the transaction has collected. */
async function writeLog({ level, persistence }: Opened, log: string, change: NetChange): Promise<void> {
  const [first] = change.entries;
  if (first === undefined) return persistence.clearDocument(log);
  if (log === STORAGE_LOG) return persistence.setMeta(log, STATE, first);
  // `clearDocument` would also delete the key that lists the document, which y-leveldb writes only for a new one.
  if (change.isCleared) for (const key of await getLevelUpdatesKeys(level, log)) await level.del(key);
  await persistence.storeUpdates(log, change.entries);
}

function netChanges(changes: readonly LogChange[]): ReadonlyMap<string, NetChange> {
  const net = new Map<string, NetChange>();
  for (const change of changes) {
    const isCleared = change.kind !== "append";
    const sum = (isCleared ? undefined : net.get(change.log)) ?? { isCleared, entries: [] };
    if (change.kind !== "drop") sum.entries.push(change.entry);
    net.set(change.log, sum);
  }
  return net;
}

function checksumsOf(logs: readonly StoredLog[]): Checksums {
  return new Map(logs.map(({ log, entries }) => [log, extendChecksum(crc32(log), entries)]));
}

function noteChange(checksums: Checksums, log: string, { isCleared, entries }: NetChange): void {
  const before = (isCleared ? undefined : checksums.get(log)) ?? crc32(log);
  if (entries.length === 0) checksums.delete(log);
  else checksums.set(log, extendChecksum(before, entries));
}

function extendChecksum(checksum: number, entries: readonly Uint8Array[]): number {
  return entries.reduce((sum, entry) => crc32(entry, sum), checksum);
}

/** A sum, so that the order of the logs does not matter. */
function digestOf(checksums: Checksums): number {
  return [...checksums.values()].reduce((sum, checksum) => (sum + checksum) >>> 0, 0);
}
