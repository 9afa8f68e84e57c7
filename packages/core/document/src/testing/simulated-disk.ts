import { type Clock, type Random, randomInteger, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { LogChange, StoredLog } from "../store/store.ts";
import { CachedContent } from "./cached-content.ts";
import { LogContent, storedBytes } from "./log-content.ts";
import { UnsyncedFiles } from "./unsynced-files.ts";

/** A point-in-time image of a disk. */
export interface DiskSnapshot {
  readonly content: LogContent;
  readonly files: ReadonlyMap<string, Uint8Array>;
}

export interface SimulatedDiskComponents {
  /**
   * The simulation's global clock. A machine's own clock restarts with it, which must not affect writes in
   * flight.
   */
  readonly clock: Clock;
  readonly random: Random;
}

/** A call of `write` that has neither been acknowledged nor refused. */
interface WriteInFlight {
  readonly changes: readonly LogChange[];
}

/**
 * An in-memory disk with fault injection. It outlives the processes that open it in turn, each with its own
 * `SimulatedStore`.
 *
 * It behaves like LevelDB under `levelStore`: a write is one checksummed log record, acknowledged once
 * synced. So a kill or power cut keeps either all or none of the write in flight, and acknowledged writes
 * survive unless the disk lies (`lastWritesAtRisk`).
 */
export class SimulatedDisk {
  /** How long a write takes: between `minimumMs` and `minimumMs + spreadMs`. */
  writeDelay: { readonly minimumMs: number; readonly spreadMs: number } = { minimumMs: 0, spreadMs: 0 };
  /** Set to refuse all writes, as a full disk does. */
  isFull = false;
  /** Set to fail all writes, like a disk that has gone read-only or been removed. */
  isBroken = false;
  /** For `SimulatedFile`: the files next to the store. */
  readonly files: UnsyncedFiles;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #asides = new Map<string, LogContent>();
  /** Entries whose checksum is wrong. */
  readonly #damaged = new WeakSet<Uint8Array>();
  readonly #content = new CachedContent();
  #user: object | undefined;
  /** A token that is replaced whenever a process is killed. */
  #life = {};
  #inFlight: WriteInFlight | undefined;
  /**
   * A failed write that may be in LevelDB's own log, where the next process to open the store would find it.
   */
  #refused: { readonly by: object; readonly changes: readonly LogChange[] } | undefined;
  #stalledUntilMs = 0;
  #writes = 0;
  #bytesWritten = 0;

  constructor(components: SimulatedDiskComponents) {
    this.#clock = components.clock;
    this.#random = components.random;
    this.files = new UnsyncedFiles(components);
  }

  /** The content that a process would read if it opened the store now. */
  get logs(): ReadonlyMap<string, readonly Uint8Array[]> {
    return this.#content.current.logs;
  }

  /** Contents that were set aside, by suffix. */
  get asides(): ReadonlyMap<string, ReadonlyMap<string, readonly Uint8Array[]>> {
    return new Map([...this.#asides].map(([suffix, content]) => [suffix, content.logs]));
  }

  /** The total number of writes applied. */
  get writes(): number {
    return this.#writes;
  }

  /** Bytes written to the store and to files, excluding database compaction. */
  get bytesWritten(): number {
    return this.#bytesWritten + this.files.bytesWritten;
  }

  /** The current size, excluding content that was set aside. */
  get bytes(): number {
    return this.#content.current.bytes;
  }

  /** How much longer writes are blocked; 0 if they are not. */
  get stallMs(): number {
    return Math.max(0, this.#stalledUntilMs - this.#clock.monotonic());
  }

  /** Whether a write that started now would be delayed. */
  get takesTime(): boolean {
    return this.writeDelay.minimumMs + this.writeDelay.spreadMs > 0 || this.stallMs > 0;
  }

  /**
   * How many of the newest acknowledged writes a power cut loses: 0 for an honest disk, more for a card that
   * acknowledges writes from its cache.
   */
  get lastWritesAtRisk(): number {
    return this.#content.lastWritesAtRisk;
  }

  set lastWritesAtRisk(count: number) {
    this.#content.lastWritesAtRisk = count;
  }

  /** Blocks all writes, including those in flight, for this long. */
  stall(durationMs: number): void {
    this.#stalledUntilMs = Math.max(this.#stalledUntilMs, this.#clock.monotonic() + durationMs);
  }

  /**
   * Simulates killing the process. Existing stores no longer affect this disk, and their calls never resolve.
   * The write in flight may or may not be stored.
   */
  kill(): void {
    this.#life = {};
    this.#user = undefined;
    const inFlight = this.#inFlight;
    this.#inFlight = undefined;
    if (inFlight !== undefined && this.#refusal() === undefined) this.#maybe(inFlight.changes);
  }

  /** Like `kill`, but unsynced data is lost, as are the last acknowledged writes of a disk that lies. */
  cutPower(): void {
    this.kill();
    this.files.cutPower();
    this.#content.cutPower();
  }

  /** Takes an image, like copying an SD card. */
  snapshot(): DiskSnapshot {
    return { content: this.#content.current.copy(), files: this.files.snapshot() };
  }

  /**
   * Restores an image, like reflashing an SD card.
   *
   * @throws MeshError FAILED_PRECONDITION while a process has it open
   */
  restore(snapshot: DiskSnapshot): void {
    this.#checkUnused();
    this.#content.replace(snapshot.content.copy());
    this.files.restore(snapshot.files);
    this.#refused = undefined;
  }

  /** Erases everything, like replacing the disk. @throws as `restore` */
  wipe(): void {
    this.restore({ content: new LogContent(), files: new Map() });
  }

  /**
   * Flips a random stored bit, which the next reader detects by the checksum. This models damage to LevelDB's
   * tables. Damage to its log, which holds the writes since it was last opened, drops some writes instead,
   * silently if they were the newest. Use `lastWritesAtRisk` and a power cut for that.
   *
   * @returns false when nothing is stored
   */
  flipBit(random: Random = this.#random): boolean {
    const entries = [...this.logs].flatMap(([log, entries]) =>
      entries.map((entry, index) => ({ log, index, entry })),
    );
    let byte = randomInteger(
      random,
      entries.reduce((sum, { entry }) => sum + entry.length, 0),
    );
    for (const { log, index, entry } of entries) {
      if (byte < entry.length) {
        const changed = new Uint8Array(entry);
        changed[byte] = (changed[byte] ?? 0) ^ (1 << randomInteger(random, 8));
        this.#damaged.add(changed);
        this.#content.current.exchange(log, index, changed);
        return true;
      }
      byte -= entry.length;
    }
    return false;
  }

  /** For `SimulatedStore`: lets a store check whether its process is still alive. */
  get life(): object {
    return this.#life;
  }

  /** For `SimulatedStore`. @throws as the port's `open` */
  open(store: object): void {
    if (this.#user === store) return;
    this.#checkUnused();
    const refusal = this.#refusal();
    if (refusal !== undefined) throw refusal;
    if (this.#refused !== undefined && this.#refused.by !== store) this.#maybe(this.#refused.changes);
    this.#user = store;
  }

  /** For `SimulatedStore`. */
  close(store: object): void {
    if (this.#user !== store) return;
    this.#checkIdle();
    this.#user = undefined;
  }

  /** For `SimulatedStore`. @throws MeshError DATA_LOSS */
  *read(store: object): Generator<StoredLog> {
    this.#check(store);
    for (const [log, entries] of this.logs) {
      if (entries.some((entry) => this.#damaged.has(entry))) {
        throw new MeshError("DATA_LOSS", `An entry of ${log} has the wrong checksum`);
      }
      yield { log, entries: [...entries] };
    }
  }

  /** For `SimulatedStore`; never resolves for a process that was killed. @throws as the port's `write` */
  async write(store: object, changes: readonly LogChange[]): Promise<void> {
    this.#check(store);
    // Copy, because the caller may reuse its buffers.
    const own = changes.map((change) =>
      change.kind === "drop" ? change : { ...change, entry: new Uint8Array(change.entry) },
    );
    const life = this.#life;
    this.#inFlight = { changes: own };
    await this.#wait();
    if (life !== this.#life) return never();
    this.#inFlight = undefined;
    const refusal = this.#refusal();
    if (refusal !== undefined) {
      // Keep only the first, because LevelDB rejects later writes until it is reopened.
      this.#refused ??= { by: store, changes: own };
      throw refusal;
    }
    this.#refused = undefined;
    this.#take(own);
  }

  /** For `SimulatedStore`. @returns where the content is now */
  setAside(store: object, suffix: string): string {
    this.close(store);
    this.#checkUnused();
    this.#asides.set(suffix, this.#content.current);
    this.#content.replace(new LogContent());
    this.#refused = undefined;
    this.open(store);
    return `simulated-disk.${suffix}`;
  }

  /** For `SimulatedFile`. @throws as its `write` */
  writeFile(name: string, bytes: Uint8Array): void {
    const refusal = this.#refusal();
    const grows = bytes.length > this.files.read(name).length;
    if (refusal !== undefined && (this.isBroken || grows)) throw refusal;
    this.files.write(name, bytes);
  }

  #check(store: object): void {
    if (this.#user !== store) throw new MeshError("UNAVAILABLE", "The store is not open");
    this.#checkIdle();
  }

  #checkIdle(): void {
    if (this.#inFlight === undefined) return;
    throw new MeshError("INTERNAL", "The store was called while a write was in progress");
  }

  #checkUnused(): void {
    if (this.#user === undefined) return;
    throw new MeshError("FAILED_PRECONDITION", "Another peer has this disk open");
  }

  async #wait(): Promise<void> {
    const { minimumMs, spreadMs } = this.writeDelay;
    const delayMs = minimumMs + (spreadMs > 0 ? spreadMs * this.#random.next() : 0);
    if (delayMs > 0) await sleep(this.#clock, delayMs);
    for (let waitMs = this.stallMs; waitMs > 0; waitMs = this.stallMs) await sleep(this.#clock, waitMs);
  }

  #refusal(): MeshError | undefined {
    if (this.isBroken) return new MeshError("UNAVAILABLE", "The simulated disk is broken");
    if (this.isFull) return new MeshError("RESOURCE_EXHAUSTED", "The simulated disk is full");
    return undefined;
  }

  /** Randomly applies or drops an unacknowledged write. */
  #maybe(changes: readonly LogChange[]): void {
    this.#refused = undefined;
    if (this.#random.next() < 0.5) this.#take(changes);
  }

  #take(changes: readonly LogChange[]): void {
    this.#content.apply(changes);
    this.#writes++;
    for (const change of changes) this.#bytesWritten += storedBytes(change);
  }
}

/** The result of a call that its process does not outlive. Not a constant, which would keep all its waiters in memory. */
export function never(): Promise<never> {
  return new Promise(() => undefined);
}
