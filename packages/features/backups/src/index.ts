export type { ClusterRestores } from "./clusters/cluster-restores.ts";
export * from "./contract/index.ts";
export { type BackupsFeature, type BackupsOptions, type BackupsPorts, backupsFeature } from "./feature.ts";
export { type AgeKey, badBackup, readAgeKey } from "./format/age.ts";
export { MAX_BACKUP_CHARACTERS, type OpenedBackup, openBackup } from "./format/backup-file.ts";
export type { MeshContent, SavedNode, SavedReservation } from "./format/mesh-content.ts";
export type {
  BackupAuthority,
  Difference,
  MeshParts,
  MeshSource,
  PartPasswords,
  Places,
  RestoreTrial,
  TrialRequest,
} from "./ports.ts";
export { kitDigest, MAX_FORMER_NODES } from "./records.ts";
export { type Restored, writeRestored } from "./restored.ts";
export type { Vault } from "./sealed-map.ts";
