export interface Entry {
  readonly key: string;
  readonly value: Buffer;
  /** The store's revision when the value was written. */
  readonly revision: number;
}

/** The store cannot answer, for example because most of its members are down. */
export class StoreUnavailableError extends Error {}

/** Direct access to a cluster's keys, which K3s needs for its bootstrap data and to move from SQLite to etcd. */
export interface Store {
  /** Returns the entries whose keys start with a prefix, sorted by key. */
  list(prefix: string): Promise<readonly Entry[]>;
  /**
   * Writes or deletes a key, if its revision is the expected one.
   *
   * @param value undefined deletes the key
   * @param expected 0 if the key must not exist
   * @returns the new revision; undefined if the key had another one, and nothing changed
   */
  write(key: string, value: Buffer | undefined, expected: number): Promise<number | undefined>;
}
