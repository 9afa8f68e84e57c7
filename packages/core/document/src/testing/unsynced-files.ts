import { type Clock, type Random, randomInteger } from "@pi-controller/runtime";

/** Linux writes back dirty pages after 30 s (`dirty_expire_centisecs`), and checks every 5 s. */
const WRITTEN_BACK_WITHIN_MS = 35_000;
/** The unit that a disk writes atomically. */
const SECTOR_BYTES = 512;
/** The probability that a power cut interrupts a write-back. */
const TORN_FRACTION = 0.25;

interface UnsyncedFile {
  onDisk: Uint8Array;
  /** In the page cache: what processes read. */
  current: Uint8Array;
  /** When `current` reaches the disk; undefined if it already has. */
  writtenBackAtMs: number | undefined;
}

/** Small files written without a sync. A kill loses nothing, but a power cut loses the newest writes. */
export class UnsyncedFiles {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #files = new Map<string, UnsyncedFile>();
  #bytesWritten = 0;

  constructor(components: { readonly clock: Clock; readonly random: Random }) {
    this.#clock = components.clock;
    this.#random = components.random;
  }

  /** Bytes written by write-backs. */
  get bytesWritten(): number {
    return this.#bytesWritten;
  }

  /** What processes read; empty when there is no such file. */
  read(name: string): Uint8Array {
    return new Uint8Array(this.#files.get(name)?.current ?? []);
  }

  /** Overwrites the start of a file. The file may grow, but never shrinks. */
  write(name: string, bytes: Uint8Array): void {
    const file = this.#files.get(name) ?? { ...written(new Uint8Array()) };
    this.#files.set(name, file);
    this.#writeBack(file);
    const current = new Uint8Array(Math.max(file.current.length, bytes.length));
    current.set(file.current);
    current.set(bytes);
    file.current = current;
    file.writtenBackAtMs ??= this.#clock.monotonic() + this.#random.next() * WRITTEN_BACK_WITHIN_MS;
  }

  sync(name: string): void {
    const file = this.#files.get(name);
    if (file?.writtenBackAtMs === undefined) return;
    file.writtenBackAtMs = this.#clock.monotonic();
    this.#writeBack(file);
  }

  cutPower(): void {
    for (const file of this.#files.values()) {
      this.#writeBack(file);
      if (file.writtenBackAtMs === undefined) continue;
      const isTorn = this.#random.next() < TORN_FRACTION;
      Object.assign(file, written(isTorn ? this.#torn(file) : file.onDisk));
    }
  }

  /** The files as processes see them. */
  snapshot(): ReadonlyMap<string, Uint8Array> {
    return new Map([...this.#files].map(([name, { current }]) => [name, current]));
  }

  restore(files: ReadonlyMap<string, Uint8Array>): void {
    this.#files.clear();
    for (const [name, bytes] of files) this.#files.set(name, written(bytes));
  }

  /** Writes the file back if that is due. */
  #writeBack(file: UnsyncedFile): void {
    if (file.writtenBackAtMs === undefined || this.#clock.monotonic() < file.writtenBackAtMs) return;
    this.#bytesWritten += file.current.length;
    Object.assign(file, written(file.current));
  }

  /** A torn write: the first few sectors are new, and the rest are old. */
  #torn({ onDisk, current }: UnsyncedFile): Uint8Array {
    const torn = new Uint8Array(current.length);
    torn.set(onDisk);
    torn.set(current.subarray(0, SECTOR_BYTES * randomInteger(this.#random, current.length / SECTOR_BYTES)));
    return torn;
  }
}

function written(bytes: Uint8Array): UnsyncedFile {
  return { onDisk: bytes, current: bytes, writtenBackAtMs: undefined };
}
