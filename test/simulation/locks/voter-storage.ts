import { type SimulatedDisk, SimulatedFile } from "@pi-controller/document/simulated";
import { applyChanges, type StorageChanges, type VoterStorage } from "@pi-controller/locks";
import { type Clock, sleep } from "@pi-controller/runtime";

/** About what an fsync takes on a good SD card. */
const SYNC_MS = 10;

interface SimulatedVoterStorageComponents {
  /** The process's, so that nothing completes while it is paused or after it was killed. */
  readonly clock: Clock;
  readonly disk: SimulatedDisk;
  /** Called when a write has reached the disk. */
  readonly onWrite: (changes: StorageChanges) => void;
}

/** One process's handle to a voter's state, in a file on a simulated disk that can be slow, stalled, full or broken. */
export class SimulatedVoterStorage implements VoterStorage {
  readonly #clock: Clock;
  readonly #disk: SimulatedDisk;
  readonly #file: SimulatedFile;
  readonly #onWrite: (changes: StorageChanges) => void;

  constructor({ clock, disk, onWrite }: SimulatedVoterStorageComponents) {
    this.#onWrite = onWrite;
    this.#clock = clock;
    this.#disk = disk;
    this.#file = new SimulatedFile({ disk }, { name: "voter" });
  }

  async load(): Promise<ReadonlyMap<string, string>> {
    return entriesOf(await this.#file.read());
  }

  async write(changes: StorageChanges): Promise<void> {
    await sleep(this.#clock, SYNC_MS + this.#disk.writeDelay.minimumMs + this.#disk.stallMs);
    const before = await this.#file.read();
    const entries = entriesOf(before);
    applyChanges(entries, changes);
    // A simulated file never shrinks, so blanks cover the rest of the old content.
    await this.#file.write(Buffer.from(JSON.stringify([...entries]).padEnd(before.length)));
    await this.#file.sync();
    this.#onWrite(changes);
    // A crash during this wait leaves a write that is stored, but was never acknowledged.
    await sleep(this.#clock, SYNC_MS);
  }
}

function entriesOf(bytes: Uint8Array): Map<string, string> {
  return new Map(bytes.length === 0 ? [] : JSON.parse(new TextDecoder().decode(bytes)));
}
