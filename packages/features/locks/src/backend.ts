import type { CallContext } from "@pi-controller/procedures";
import type { HeldLock } from "./contract/index.ts";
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
