import type { BackupChoice } from "./backup-choice.ts";

/** A file or directory in the data directory. The peer wipes it when the node leaves its mesh. */
export type StateFile = ManagedFile | RawFile;

/** A JSON file that is replaced as a whole. A feature opens it with `context.state`, and never learns its path. */
export interface ManagedFile {
  /** Its path in the data directory. A parent directory must be declared too. Once released, it must never change. */
  readonly name: string;
  readonly backup: BackupChoice;
  /** The consequence of losing it. It completes the warning "A damaged file was set aside: ". */
  readonly ifLost: string;
  /** Whether a write to a full or read-only disk fails, or is kept in memory until the disk accepts it. */
  readonly whenFull: "refuse" | "spill";
  /** Also refuses writes while the peer runs from a copy of its data in memory, which a power cut would lose. */
  readonly needsRealDisk?: boolean;
  /** Encrypted with the key of the manifest's `vaultSubject`. */
  readonly isSealed?: boolean;
}

/** Anything else. Its owner gets the path from `context.paths`, and handles damage to the contents. */
export interface RawFile {
  /** Its name in the data directory. Once released, it must never change. */
  readonly name: string;
  readonly backup: BackupChoice;
  /**
   * A `journal` is appended to, and a `page` is overwritten in place. `scratch` is needed only during one task. An `input`
   * is written by another process. `text` is not JSON, such as a private key.
   */
  readonly kind: "database" | "directory" | "input" | "journal" | "page" | "scratch" | "text";
  /** See `ManagedFile.ifLost`. Omit it if starting over would be unsafe; the peer then never sets the file aside. */
  readonly ifLost?: string;
  /** Too large to be copied into memory when the disk is not writable. */
  readonly isLarge?: boolean;
  /** Users write it, and the feature only reads it. The peer never wipes it. */
  readonly isWrittenByUser?: boolean;
}

export function isManaged(file: StateFile): file is ManagedFile {
  return "whenFull" in file;
}

/** The keys of a manifest's managed files. */
export type ManagedKeyOf<Declared> = Declared extends { readonly stateFiles: infer Files }
  ? { [Key in keyof Files]: Files[Key] extends ManagedFile ? Key : never }[keyof Files] & string
  : never;

/** The paths of a manifest's raw files, under the same keys. */
export type PathsOf<Declared> = Declared extends { readonly stateFiles: infer Files }
  ? { readonly [Key in Exclude<keyof Files, ManagedKeyOf<Declared>>]: string }
  : unknown;
