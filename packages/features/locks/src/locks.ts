import type { Unsubscribe } from "@pi-controller/runtime";
import type { HeldLock } from "./contract/index.ts";

export interface AcquireRequest {
  /** See `lockNameSchema`. */
  readonly name: string;
  /** From `MIN_TTL_MS` to `MAX_TTL_MS`. Every renewal lasts as long. */
  readonly ttlMs: number;
  /** Describes the holder to people. */
  readonly holder: string;
  /** How long to wait while another holds the lock; 0 to try once. */
  readonly waitMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** Identifies one grant of a lock. */
export interface LeaseKey {
  readonly name: string;
  /** A secret: whoever knows it can renew and release the lease, through any peer. */
  readonly id: string;
}

/** The right to a lock for a limited time. It is plain JSON, so a peer can store it and renew it after a restart. */
export interface Lease extends LeaseKey {
  /** The fencing token: higher than that of every earlier grant of this lock. Tokens are not consecutive. */
  readonly token: number;
  readonly ttlMs: number;
  /**
   * Nobody else gets the lock before this time on `clock.monotonic()`, with clock drift allowed for. It means nothing after
   * a restart: renew the lease to get a new one.
   */
  readonly validUntilMs: number;
  /** The latest note of this lock when the lease was granted or renewed. */
  readonly note?: string | undefined;
}

export interface LockState {
  /** Undefined, like `token`, if the lock is free. */
  readonly holder?: string | undefined;
  readonly token?: number | undefined;
  readonly note?: string | undefined;
}

/** Mesh-wide locks, for other features. Unless it says otherwise, each method throws MeshError UNAVAILABLE without a majority. */
export interface Locks {
  /**
   * @returns undefined if another still holds the lock after `waitMs`
   * @throws MeshError UNAVAILABLE also while voters wait for leases that they may have forgotten; INVALID_ARGUMENT;
   *   RESOURCE_EXHAUSTED if too many locks are held; the signal's reason
   */
  acquire(request: AcquireRequest): Promise<Lease | undefined>;
  /**
   * Extends a lease by its TTL. If this throws, the lease stays valid until its `validUntilMs`: try again.
   *
   * @returns undefined if the lease has expired, or was released or revoked. Stop working before the last `validUntilMs`
   */
  renew(lease: LeaseKey): Promise<Lease | undefined>;
  /** Frees the lock at once, so stop working first. Does nothing if the lease has ended. */
  release(lease: LeaseKey): Promise<void>;
  /**
   * Leaves a note for later holders, replacing the previous one. Once this resolves, the note is on the disks of a majority.
   * If it throws, later holders may or may not see the note. Set all notes of one lease through the same peer.
   *
   * @param note at most `MAX_NOTE_BYTES`
   * @param keepMs the note is kept at least this long
   * @throws MeshError ABORTED if the lease has ended; RESOURCE_EXHAUSTED above `MAX_TOTAL_NOTE_BYTES`
   */
  setNote(lease: LeaseKey, note: string, keepMs: number): Promise<void>;
  /** When an admin last reset the voters, or 0. Earlier notes may be lost. Up to date while this peer holds a lease. */
  resetAtMs(): number;
  /** Reads from a majority. It shows every valid lease, and may show one that is just being granted or has just ended. */
  inspect(name: string): Promise<LockState>;
  /** The held locks by name, read from a majority. It asks nobody before the first use of locks. */
  list(): Promise<readonly HeldLock[]>;
  /** Calls back when `list` may have changed, a few times a second at most. Best effort. */
  observe(listener: () => void): Unsubscribe;
}
