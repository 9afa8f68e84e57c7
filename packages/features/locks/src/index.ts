export type { ClusterLocks, LockBackend } from "./backend.ts";
export { clusterLocksFeature } from "./cluster/index.ts";
export { type LocksFeature, type LocksOptions, type LocksPorts, locksFeature } from "./feature.ts";
export type { AcquireRequest, Lease, LeaseKey, LockState, Locks } from "./locks.ts";
export { JournalStorage } from "./storage/journal-storage.ts";
export { applyChanges, type StorageChanges, type VoterStorage } from "./storage/storage.ts";
