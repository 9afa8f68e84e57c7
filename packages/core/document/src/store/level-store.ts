import { mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { errorCode } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { getLevelUpdatesEntries, LeveldbPersistence } from "y-leveldb";
import { BatchedLevel } from "./batched-level.ts";
import { checkDirectory, DATABASE, writeMarker } from "./level-directory.ts";
import { damagedError, toMeshError } from "./level-errors.ts";
import { type LogChange, STORAGE_LOG, type Store, type StoredLog } from "./store.ts";

/** Keys of y-leveldb's metadata, under the document name `STORAGE_LOG`. */
const STATE = "state";
const DIGEST = "digest";

/** How much is read in one trip to the thread pool. LevelDB's default is 16 KiB. */
const READ_BYTES = 512 * 1024;

/** Kept in memory, because a search for a log's keys would step over every deleted key near them. */
interface LogSummary {
  readonly checksum: number;
  /** y-leveldb numbers a log's entries from here up to, but not including, `nextClock`. */
  readonly firstClock: number;
  readonly nextClock: number;
}

interface Summary {
  readonly logs: Map<string, LogSummary>;
  /** The sum of the logs' checksums, so that their order does not matter. */
  digest: number;
}

interface NumberedLog extends StoredLog {
  readonly firstClock: number;
}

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
  summary?: Summary;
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
    const { logs } = await this.#use((opened) => this.#readChecked(opened));
    for (const { log, entries } of logs) {
      yield { log, entries };
      // Loading a thousand documents in one turn would block the main thread.
      await setImmediate();
    }
  }

  write(changes: readonly LogChange[]): Promise<void> {
    return this.#use(async (opened) => {
      const summary = opened.summary ?? (await this.#readChecked(opened)).summary;
      const changed = new Map<string, LogSummary | undefined>();
      let { digest } = summary;
      const collect = async () => {
        for (const [log, change] of netChanges(changes)) {
          const before = summary.logs.get(log);
          const after = summaryAfter(log, change, before);
          await writeLog(opened.persistence, log, change, before);
          changed.set(log, after);
          digest = (digest - (before?.checksum ?? 0) + (after?.checksum ?? 0)) >>> 0;
        }
        await opened.persistence.setMeta(STORAGE_LOG, DIGEST, digest);
      };
      await opened.level.transact(collect, async () => {
        if (!opened.hasMarker) await writeMarker(this.#directory);
      });
      opened.hasMarker = true;
      summary.digest = digest;
      for (const [log, after] of changed) {
        if (after === undefined) summary.logs.delete(log);
        else summary.logs.set(log, after);
      }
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
  async #readChecked(opened: Opened): Promise<{ logs: readonly StoredLog[]; summary: Summary }> {
    await opened.level.rollBack();
    const { logs, digest } = await readLogs(opened).catch((error: unknown) => {
      // Errors of the disk have a code, and those of y-leveldb's decoders have none.
      throw errorCode(error) === undefined ? damagedError(this.#directory, error) : error;
    });
    const summary = summaryOf(logs);
    if (digest !== summary.digest && !(await isNew(opened))) throw damagedError(this.#directory);
    opened.summary = summary;
    return { logs, summary };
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

async function readLogs({ level, persistence }: Opened): Promise<{ logs: NumberedLog[]; digest: unknown }> {
  const logs: NumberedLog[] = [];
  // Not `getYDoc`, which compacts a long log, and so writes.
  for (const log of await persistence.getAllDocNames()) {
    const found = await getLevelUpdatesEntries(level, log, {
      fillCache: false,
      highWaterMarkBytes: READ_BYTES,
    });
    const firstClock = Number(found[0]?.key[3]);
    if (found.some(({ key }, index) => key[3] !== firstClock + index))
      throw new Error(`The log ${log} has a gap`);
    logs.push({ log, firstClock, entries: found.map(({ value }) => value) });
  }
  const state: unknown = await persistence.getMeta(STORAGE_LOG, STATE);
  if (state instanceof Uint8Array) logs.push({ log: STORAGE_LOG, firstClock: 0, entries: [state] });
  return { logs, digest: await persistence.getMeta(STORAGE_LOG, DIGEST) };
}

async function writeLog(
  persistence: LeveldbPersistence,
  log: string,
  { isCleared, entries }: NetChange,
  before: LogSummary | undefined,
): Promise<void> {
  const [first] = entries;
  if (log === STORAGE_LOG)
    return first === undefined ? persistence.delMeta(log, STATE) : persistence.setMeta(log, STATE, first);
  if (isCleared && before !== undefined)
    await persistence.delUpdates(log, before.firstClock, before.nextClock);
  if (first === undefined) return persistence.delStateVector(log);
  await persistence.storeUpdates(log, entries, before?.nextClock ?? 0);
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

function summaryOf(stored: readonly NumberedLog[]): Summary {
  const summary: Summary = { logs: new Map(), digest: 0 };
  for (const { log, firstClock, entries } of stored) {
    const checksum = extendChecksum(crc32(log), entries);
    summary.logs.set(log, { checksum, firstClock, nextClock: firstClock + entries.length });
    summary.digest = (summary.digest + checksum) >>> 0;
  }
  return summary;
}

/** @returns undefined for a log that is dropped */
function summaryAfter(
  log: string,
  { isCleared, entries }: NetChange,
  before: LogSummary | undefined,
): LogSummary | undefined {
  if (entries.length === 0) return undefined;
  const clock = before?.nextClock ?? 0;
  const kept = isCleared ? undefined : before;
  return {
    checksum: extendChecksum(kept?.checksum ?? crc32(log), entries),
    firstClock: kept?.firstClock ?? clock,
    nextClock: clock + entries.length,
  };
}

function extendChecksum(checksum: number, entries: readonly Uint8Array[]): number {
  return entries.reduce((sum, entry) => crc32(entry, sum), checksum);
}
