export type {
  BackupOptions,
  Behaviour,
  Change,
  Formerly,
  PlanContext,
  ResourceContext,
  RestorePlan,
  Saved,
  Stored,
} from "./behaviour.ts";
export { decodeAny, digestOf as editDigestOf, type Edit, type EditRecord, hasSeen, MAIN } from "./edit.ts";
export { type Founder, firstEdit } from "./first-edit.ts";
export { historyOf, presentedHistoryOf, type Revision, undo } from "./history.ts";
export * from "./on-nodes/index.ts";
export { EditDatabase, type OwnEdits } from "./own-edits.ts";
export { type SecretField, secretDigestOf } from "./secret-field.ts";
export { ResourceStore, type Update } from "./store.ts";
export { type AnyStore, withResources } from "./with-resources.ts";
