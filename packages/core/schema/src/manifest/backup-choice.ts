/** Every state file and collection names the backup part that brings its content back after a dead card, or says why none does. */
export type BackupChoice = { readonly part: string } | { readonly omitted: OmissionReason };

/** Nothing that a user has configured fits any of these. */
export type OmissionReason =
  /** A status, cache or index, which the running mesh produces again. */
  | "derived"
  /** The state of work in progress, which ends with the nodes that were doing it. */
  | "transient"
  /** It identifies one card or one mesh. A copy would be meaningless on another, or would let it pose as the original. */
  | "identity"
  /** A record of what has happened, on which no behaviour depends. */
  | "log"
  /** A published program, which is too large for a backup and can be downloaded or uploaded again. */
  | "program"
  /** It is in the separate backups of an app or a cluster. */
  | "separate-backup";
