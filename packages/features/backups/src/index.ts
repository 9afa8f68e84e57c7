export type { ClusterRestores } from "./clusters/cluster-restores.ts";
export * from "./contract/index.ts";
export { type BackupsFeature, backupsFeature } from "./feature.ts";
export { type AgeKey, readAgeKey } from "./format/age.ts";
export { MAX_BACKUP_CHARACTERS, type OpenedBackup, openBackup } from "./format/backup-file.ts";
export type { BackupsOptions, BackupsPorts } from "./modules.ts";
export { type Move, moveFormat } from "./pending-restore.ts";
export type { RestoreSecrets, RestoreTrial, TrialOutcome, TrialRequest, UnattendedRestore } from "./ports.ts";
export type { NextMesh, Succession } from "./rekeying/succession.ts";
