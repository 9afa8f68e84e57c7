export {
  type Collection,
  type CollectionDefinition,
  defineCollection,
  type ReadonlyCollection,
  type Transaction,
} from "./collection.ts";
export type { Crowding } from "./commit/replica.ts";
export { canonicalJson } from "./content/canonical-json.ts";
export { MAX_RECORD_LENGTH } from "./content/limits.ts";
export { Documents } from "./documents.ts";
export {
  CATCH_UP_AFTER_BOOT,
  type CatchUpLimits,
  catchUpWithMesh,
  type MeshCatchUpComponents,
} from "./mesh-catch-up.ts";
export type { ReadonlyDocument, WritableDocument } from "./scope-view.ts";
export { levelStore } from "./store/level-store.ts";
export type { Store, StoredLog } from "./store/store.ts";
