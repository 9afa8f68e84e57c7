/** The log that holds the store's metadata. It has one entry of any bytes, and is only ever replaced. */
export const STORAGE_LOG = "storage";

/**
 * One change to what is stored. A log is the list of a document's Yjs updates, under a name.
 * `replace` makes `entry` the only one of its log.
 */
export type LogChange =
  | { readonly kind: "append"; readonly log: string; readonly entry: Uint8Array }
  | { readonly kind: "replace"; readonly log: string; readonly entry: Uint8Array }
  | { readonly kind: "drop"; readonly log: string };

export interface StoredLog {
  readonly log: string;
  /** In the order of appending; never empty. */
  readonly entries: readonly Uint8Array[];
}

/**
 * Port: durable append-only logs. A write is atomic, and on the disk once it is acknowledged. A log's name has 1 to 512
 * letters, digits and `/ . _ -`.
 *
 * Calls must not overlap.
 */
export interface Store {
  /**
   * Set on a store that is not durable. This node's own changes fail with it. Those of other nodes are still written: they
   * are durable there, and may bring an emergency stop.
   */
  readonly localRefusal?: Error | undefined;
  /**
   * @throws MeshError FAILED_PRECONDITION when another process has it open or a newer program wrote it;
   *   DATA_LOSS when it is damaged; RESOURCE_EXHAUSTED when the disk is full; UNAVAILABLE when it cannot be
   *   opened for another reason, as missing permissions
   */
  open(): Promise<void>;
  /**
   * Reads all logs, in no particular order.
   *
   * @throws MeshError DATA_LOSS when a part is damaged or missing. The loss of only the latest writes cannot be detected
   */
  read(): AsyncIterable<StoredLog>;
  /**
   * Applies all changes or none, and resolves once they would survive a power cut. A failed write has no effect while the
   * process lives, and can be retried.
   *
   * @throws MeshError RESOURCE_EXHAUSTED when the disk is full, UNAVAILABLE for any other failure
   */
  write(changes: readonly LogChange[]): Promise<void>;
  /** Finds out whether the disk takes writes again, without changing a log. @throws as `write` */
  probe?(): Promise<void>;
  /**
   * Moves all data aside for inspection, and continues with an open, empty store. Also works after a failed `open`.
   *
   * @param suffix distinguishes this copy from others, for example a timestamp
   * @returns the new path of the old data
   */
  setAside(suffix: string): Promise<string>;
  /** Safe to call when not open. */
  close(): Promise<void>;
}
