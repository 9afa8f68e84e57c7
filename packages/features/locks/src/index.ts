export type { ClusterLocks, LockBackend } from "./backend.ts";
export { clusterLocksFeature } from "./cluster/index.ts";
export type { AcquireRequest, Lease, LeaseKey, LockState, Locks } from "./locks.ts";
export { applyChanges, type StorageChanges, type VoterStorage } from "./storage/storage.ts";
