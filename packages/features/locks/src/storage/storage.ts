/** New values by key. Undefined deletes the key. */
export type StorageChanges = ReadonlyMap<string, string | undefined>;

/** Port: a voter's durable state, as a small key-value store. It has one user, who makes one call at a time. */
export interface VoterStorage {
  /**
   * Reads everything, and creates nothing.
   *
   * @returns an empty map if nothing was ever written
   * @throws MeshError DATA_LOSS if the data is damaged, after which the store counts as empty; other errors if it is unreadable
   */
  load(): Promise<ReadonlyMap<string, string>>;
  /** Applies all changes or none, and resolves once they would survive a power cut. After a failure, either may be the case. */
  write(changes: StorageChanges): Promise<void>;
}

export function applyChanges(entries: Map<string, string>, changes: StorageChanges): void {
  for (const [key, value] of changes) {
    if (value === undefined) entries.delete(key);
    else entries.set(key, value);
  }
}
