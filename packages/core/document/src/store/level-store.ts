import { mkdir, readdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { MeshError } from "@pi-controller/schema";
import { ClassicLevel } from "classic-level";
import {
  DIGEST_KEY,
  decodeEntry,
  digestWith,
  encodeDigest,
  encodeEntry,
  entryKey,
  FORMAT,
  logDigest,
  parseEntryKey,
  readMarker,
  writeMarker,
} from "./level-format.ts";
import type { LogChange, Store, StoredLog } from "./store.ts";

/** LevelDB keeps this much of the latest writes in memory, and replays them at a start. Its default is 4 MB. */
const WRITE_BUFFER_BYTES = 1024 * 1024;

type Database = ClassicLevel<string, Buffer>;
type Operation =
  | { readonly type: "put"; readonly key: string; readonly value: Buffer }
  | { readonly type: "del"; readonly key: string };

/** A log's entry numbers, from `first` to `next` - 1. Empty if the log was dropped. */
interface Extent {
  readonly first: number;
  readonly next: number;
  /** Digest of the entries in this range. */
  readonly digest: number;
}

/** How much is read in one trip to the thread pool. LevelDB's default of 16 KiB holds only two node documents. */
const READ_BYTES = 512 * 1024;

const NOTHING: Extent = { first: 0, next: 0, digest: 0 };

/** A raw LevelDB entry with its parsed key. */
type Found = ReturnType<typeof parseEntryKey> & { readonly key: string; readonly value: Buffer };

interface Reading {
  readonly log: string;
  readonly extent: Extent;
  readonly entries: Uint8Array[];
}

export interface LevelStoreOptions extends Pick<Store, "localRefusal"> {
  /** Created if missing. Must contain nothing else. */
  readonly directory: string;
}

/**
 * The LevelDB store.
 *
 * A write only adds entries, even when it replaces a log. Obsolete entries are deleted with the next write.
 * So a failed write, which LevelDB may still replay from its own log on reopening, is undone by deleting its
 * entries.
 *
 * Each write also overwrites one record with a digest of the whole store. LevelDB skips up to 32 KiB of
 * damage in its log and carries on, which yields a state that never existed and so does not match the digest.
 * A lost log tail takes its digests with it and leaves a valid earlier state, as a power cut may.
 *
 * Uses classic-level directly: y-leveldb swallows transaction errors, so a locked database looks like an
 * empty document, and it was four times slower in our measurements.
 */
export function levelStore(options: LevelStoreOptions): Store {
  return new LevelStore(options);
}

class LevelStore implements Store {
  readonly localRefusal: Error | undefined;
  readonly #directory: string;
  readonly #extents = new Map<string, Extent>();
  #database: Database | undefined;
  /** The format recorded in the marker file. */
  #format = 0;
  /** Combined digest of all logs. */
  #digest = 0;
  /** Keys to delete with the next write. */
  #obsolete: string[] = [];
  /** Keys of failed writes. */
  #refused: readonly string[] = [];

  constructor(options: LevelStoreOptions) {
    this.#directory = options.directory;
    this.localRefusal = options.localRefusal;
  }

  async open(): Promise<void> {
    try {
      // LevelDB's files are world-readable, and they hold users' sealed keys.
      await mkdir(this.#path, { recursive: true, mode: 0o700 });
      this.#format = await readMarker(this.#directory);
      await this.#checkFiles();
      this.#database = await this.#openDatabase();
    } catch (error) {
      throw toMeshError(error, this.#directory);
    }
  }

  async *read(): AsyncIterable<StoredLog> {
    this.#forget();
    let digest: Buffer | undefined;
    try {
      let reading: Reading | undefined;
      const iterator = this.#openedDatabase().iterator({ fillCache: false, highWaterMarkBytes: READ_BYTES });
      for await (const [key, value] of iterator) {
        if (key === DIGEST_KEY) {
          digest = value;
          continue;
        }
        const { log, number } = parseEntryKey(key);
        if (reading !== undefined && reading.log !== log) {
          yield* this.#finish(reading);
          reading = undefined;
        }
        reading = this.#readEntry(reading, { key, log, number, value });
      }
      if (reading !== undefined) yield* this.#finish(reading);
    } catch (error) {
      throw toMeshError(error, this.#directory);
    }
    this.#checkDigest(digest);
  }

  async write(changes: readonly LogChange[]): Promise<void> {
    const extents = new Map<string, Extent>();
    const obsolete: string[] = [];
    const additions = changes.map((change) => this.#additionOf(change, extents, obsolete));
    let digest = this.#digest;
    for (const [log, { digest: now }] of extents) {
      digest = digestWith(digest, { before: this.#extentOf(log).digest, now });
    }
    try {
      await this.#reopen();
      const deletions = this.#obsolete.map((key): Operation => ({ type: "del", key }));
      await this.#openedDatabase().batch<string, Buffer>(
        [...deletions, ...additions, digestOperation(digest)],
        { sync: true },
      );
      if (this.#format !== FORMAT) await writeMarker(this.#directory);
      this.#format = FORMAT;
    } catch (error) {
      this.#refused = [...new Set([...this.#refused, ...additions.map(({ key }) => key)])];
      throw toMeshError(error, this.#directory);
    }
    this.#obsolete = obsolete;
    this.#digest = digest;
    for (const [log, extent] of extents) this.#extents.set(log, extent);
  }

  async probe(): Promise<void> {
    try {
      await this.#reopen();
    } catch (error) {
      throw toMeshError(error, this.#directory);
    }
  }

  async setAside(suffix: string): Promise<string> {
    await this.close();
    const target = `${this.#directory}.${suffix}`;
    try {
      await rename(this.#directory, target);
    } catch (error) {
      throw toMeshError(error, this.#directory);
    }
    this.#forget();
    this.#refused = [];
    await this.open();
    return target;
  }

  async close(): Promise<void> {
    const database = this.#database;
    this.#database = undefined;
    await database?.close();
  }

  get #path(): string {
    return join(this.#directory, "level");
  }

  #openedDatabase(): Database {
    if (this.#database === undefined) throw new MeshError("UNAVAILABLE", "The store is not open");
    return this.#database;
  }

  async #openDatabase(): Promise<Database> {
    const database: Database = new ClassicLevel(this.#path, {
      keyEncoding: "utf8",
      valueEncoding: "buffer",
      writeBufferSize: WRITE_BUFFER_BYTES,
    });
    await database.open();
    return database;
  }

  #forget(): void {
    this.#extents.clear();
    this.#obsolete = [];
    this.#digest = 0;
  }

  #extentOf(log: string): Extent {
    return this.#extents.get(log) ?? NOTHING;
  }

  #readEntry(reading: Reading | undefined, { key, log, number, value }: Found): Reading {
    const { kind, entry } = decodeEntry(key, value);
    const next = number + 1;
    const digest = logDigest(reading?.extent.digest ?? 0, value);
    if (reading === undefined && kind === "append" && number > 0) {
      throw new MeshError(
        "DATA_LOSS",
        `The database in ${this.#directory} is missing the first entries of ${log}`,
      );
    }
    if (reading === undefined || kind !== "append") {
      if (reading !== undefined) this.#obsolete.push(...keysOf(log, reading.extent));
      if (kind !== "drop") return { log, extent: { first: number, next, digest }, entries: [entry] };
      this.#obsolete.push(key);
      return { log, extent: { first: next, next, digest }, entries: [] };
    }
    if (number !== reading.extent.next) {
      throw new MeshError("DATA_LOSS", `The database in ${this.#directory} is missing entries of ${log}`);
    }
    reading.entries.push(entry);
    return { log, extent: { first: reading.extent.first, next, digest }, entries: reading.entries };
  }

  *#finish({ log, extent, entries }: Reading): Generator<StoredLog> {
    this.#extents.set(log, extent);
    this.#digest = digestWith(this.#digest, { before: 0, now: extent.digest });
    if (entries.length > 0) yield { log, entries };
  }

  /**
   * @param stored the digest left by the latest write
   * @throws MeshError DATA_LOSS
   */
  #checkDigest(stored: Buffer | undefined): void {
    const isEmpty = this.#extents.size === 0;
    if (stored === undefined) {
      if (this.#format === (isEmpty ? 0 : 1)) return;
    } else if (stored.equals(encodeDigest(this.#digest))) return;
    const lost = isEmpty ? "everything" : "some of its earlier writes";
    throw new MeshError("DATA_LOSS", `The database in ${this.#directory} has lost ${lost}`);
  }

  /**
   * @param extents the extents as changed by this write so far
   * @param obsolete collects the keys that this write makes obsolete
   */
  #additionOf(change: LogChange, extents: Map<string, Extent>, obsolete: string[]) {
    const { log, kind } = change;
    const before = extents.get(log) ?? this.#extentOf(log);
    const { first, next } = before;
    const key = entryKey(log, next);
    if (kind !== "append") obsolete.push(...keysOf(log, before));
    if (kind === "drop") obsolete.push(key);
    const entry = kind === "drop" ? new Uint8Array() : change.entry;
    // A log must start with entry 0 or with a replacement. Anything else is read as data loss.
    const stored = kind === "append" && first === next && next > 0 ? "replace" : kind;
    const value = encodeEntry(key, stored, entry);
    extents.set(log, {
      first: kind === "append" ? first : kind === "replace" ? next : next + 1,
      next: next + 1,
      digest: logDigest(before.digest, value),
    });
    return { type: "put", key, value } as const;
  }

  /** After a failed write, LevelDB rejects all writes until it is reopened. */
  async #reopen(): Promise<void> {
    if (this.#refused.length === 0) return;
    await this.close();
    this.#database = await this.#openDatabase();
    const leftovers = this.#refused.map((key): Operation => ({ type: "del", key }));
    await this.#database.batch([...leftovers, digestOperation(this.#digest)], { sync: true });
    this.#refused = [];
  }

  /** If only the CURRENT file is missing, LevelDB creates a new database and deletes the old files. */
  async #checkFiles(): Promise<void> {
    const files = await readdir(this.#path);
    if (!files.includes("CURRENT") && files.some((file) => /\.(ldb|sst|log)$/.test(file))) {
      throw new MeshError("DATA_LOSS", `The database in ${this.#directory} is missing its CURRENT file`);
    }
  }
}

function digestOperation(digest: number): Operation {
  return { type: "put", key: DIGEST_KEY, value: encodeDigest(digest) };
}

function keysOf(log: string, { first, next }: Extent): string[] {
  return Array.from({ length: next - first }, (_, index) => entryKey(log, first + index));
}

/** LevelDB maps its tables into memory, and reports EINVAL for one that is empty or shorter than it should be. */
const UNREADABLE_TABLE = /\.(ldb|sst): Invalid argument/;

/** Maps LevelDB and file system errors to the error codes of the `Store` port. */
function toMeshError(error: unknown, directory: string): MeshError {
  if (error instanceof MeshError) return error;
  const texts = causes(error);
  const has = (...parts: readonly string[]) =>
    parts.some((part) => texts.some((text) => text.includes(part)));
  const options = { cause: error };
  if (has("LEVEL_LOCKED")) {
    return new MeshError(
      "FAILED_PRECONDITION",
      `Another peer is using ${directory}: stop it, or choose another data directory`,
      options,
    );
  }
  if (has("No space left on device", "ENOSPC", "Disk quota exceeded", "EDQUOT", "File too large")) {
    return new MeshError("RESOURCE_EXHAUSTED", `The disk that holds ${directory} is full`, {
      ...options,
      manual: "guides/disks#full-or-read-only",
      reason: "DISK_FULL",
    });
  }
  const isCorrupt = has("LEVEL_CORRUPTION", "Corruption", "checksum mismatch");
  const isFileMissing = has("CURRENT", "No such file or directory");
  if (isCorrupt || isFileMissing || texts.some((text) => UNREADABLE_TABLE.test(text))) {
    return new MeshError("DATA_LOSS", `The database in ${directory} is damaged`, options);
  }
  const reason = texts.at(-1) ?? "unknown";
  return new MeshError("UNAVAILABLE", `Cannot use the database in ${directory}: ${reason}`, options);
}

function causes(error: unknown): readonly string[] {
  const texts: string[] = [];
  for (let current = error; current instanceof Error; current = current.cause) {
    if ("code" in current && typeof current.code === "string") texts.push(current.code);
    texts.push(current.message);
  }
  return texts;
}
