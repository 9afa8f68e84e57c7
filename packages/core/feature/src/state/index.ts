// State files: small JSON files that a manifest declares, and that a feature opens with `context.state.open(key, format)`.
// `managed-content.ts` has the rules that all of them follow.
export { afterLoading } from "./after-loading.ts";
export { damageSuffix, makeRoomForCopy } from "./damaged-copies.ts";
export { directoryDisk, type StateDisk, type StoredText, textAt } from "./disk.ts";
export {
  type StateFormat,
  type StateHandle,
  type StateList,
  type StateMap,
  type StateValue,
  stateList,
  stateMap,
  stateValue,
} from "./formats.ts";
export type { Vault, WriteOptions } from "./managed-content.ts";
export { spareNameOf } from "./spare-copy.ts";
export { type State, StateStore, stateIn } from "./state-store.ts";
