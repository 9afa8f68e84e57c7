/** A file or directory in the data directory. The peer wipes it when the node leaves its mesh. */
export interface StateFile {
  /** Its name in the data directory. Once released, it must never change. */
  readonly name: string;
  /** What the peer expects when it checks for damage. The default is a readable file with any contents. */
  readonly kind?: "directory" | "json";
  /**
   * What its loss means for users. It completes the warning "A damaged file was set aside: ". Omit it if starting over would
   * be unsafe, or if the owner handles damage itself; the peer then never sets the file aside on its own.
   */
  readonly ifLost?: string;
  /** Too large to be copied into memory when the disk is not writable. */
  readonly isLarge?: boolean;
  /** Users write it, and the feature only reads it. The peer never wipes it. */
  readonly isWrittenByUser?: boolean;
}

/** The paths of a manifest's `stateFiles`, under the same keys. */
export type PathsOf<Declared> = Declared extends { readonly stateFiles: infer Files }
  ? { readonly [Key in keyof Files]: string }
  : unknown;
