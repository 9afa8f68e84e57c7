import type { CallContext } from "@pi-controller/procedures";
import { type Clock, unlessLate } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { HeldLock } from "./contract/index.ts";
import { RETRY_AFTER_MS } from "./limits.ts";
import type { AcquireRequest, Lease, LeaseKey } from "./locks.ts";

/**
 * Port: where users' locks are kept, which is the mesh's voters or a Kubernetes cluster. Input is already validated and
 * authorized. The methods behave like those of `Locks`; a lease's `id` must match `leaseIdSchema`.
 */
export interface LockBackend {
  acquire(request: AcquireRequest): Promise<Lease | undefined>;
  renew(lease: LeaseKey): Promise<Lease | undefined>;
  release(lease: LeaseKey): Promise<void>;
  /** @returns undefined if the lock is free */
  get(name: string): Promise<HeldLock | undefined>;
  /** Unlike `Locks.list`, throws MeshError UNAVAILABLE instead of returning a partial list. */
  list(): Promise<readonly HeldLock[]>;
  /**
   * Makes the current lease unrenewable. The lock becomes free when that lease has run out, and no sooner.
   *
   * @returns the revoked lease; undefined if the lock is free
   */
  revoke(name: string): Promise<HeldLock | undefined>;
}

/** Port: the backend for the locks of one cluster, on behalf of a caller. Its methods throw NOT_FOUND for an unknown cluster. */
export type ClusterLocks = (cluster: string, call: CallContext) => LockBackend;

/**
 * Acquires a lock, and releases a grant that comes too late for its caller to learn of it.
 *
 * @throws MeshError UNAVAILABLE after `timeoutMs`; otherwise as `LockBackend.acquire`
 */
export function acquireWithin(
  clock: Clock,
  timeoutMs: number,
  backend: Pick<LockBackend, "acquire" | "release">,
  request: AcquireRequest,
): Promise<Lease | undefined> {
  const acquiring = backend.acquire(request);
  return unlessLate(clock, timeoutMs, acquiring, async () => {
    // If the release fails, the lease expires.
    acquiring.then((lease) => lease && backend.release(lease)).catch(() => {});
    const message = `Lock ${request.name} could not be acquired within ${Math.round(timeoutMs)} ms`;
    throw new MeshError("UNAVAILABLE", message, { retryAfterMs: RETRY_AFTER_MS });
  });
}
