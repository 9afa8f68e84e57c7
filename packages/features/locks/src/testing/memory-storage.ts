import { applyChanges, type StorageChanges, type VoterStorage } from "../storage/storage.ts";

/** A voter's storage in memory. Keep it across simulated restarts; clear or replace `entries` to lose or roll back the disk. */
export class MemoryStorage implements VoterStorage {
  entries = new Map<string, string>();
  writes = 0;

  async load(): Promise<ReadonlyMap<string, string>> {
    return new Map(this.entries);
  }

  async write(changes: StorageChanges): Promise<void> {
    this.writes++;
    applyChanges(this.entries, changes);
  }
}
