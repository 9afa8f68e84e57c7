import { LockEngine } from "../engine.ts";
import { locksFeature } from "../feature.ts";

export { type VoterSet, voterSetsCollection } from "../protocol/voter-set.ts";
export { HEADER_KEY, type StoredHeader } from "../voter/stored-format.ts";
export { MemoryStorage } from "./memory-storage.ts";

/** `locksFeature` without its `import()`, which takes real time and so would make a simulation unrepeatable. */
export const createLocks: typeof locksFeature = (context, ports, options) =>
  locksFeature(context, ports, { ...options, loadEngine: async () => LockEngine });
export { LeaseStore } from "../cluster/lease-store.ts";
export { originOf } from "../protocol/lineage.ts";
