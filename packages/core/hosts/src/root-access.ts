export interface ProgramResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  /** The program's standard input; empty by default. */
  readonly input?: string;
  /** The program is killed after this time; 30 s by default. */
  readonly timeoutMs?: number;
}

/** A file to copy to the machine. */
export interface SourceFile {
  /** On the caller's machine. */
  readonly path: string;
  /** Lowercase hexadecimal. */
  readonly sha256: string;
}

/**
 * Port: the programs and files of a machine, as root. Actions are written once against this port, and run unchanged
 * over every adapter. Paths are absolute, and come from the actions, never from their callers.
 *
 * All methods throw MeshError: RESOURCE_EXHAUSTED if the disk is full, UNAVAILABLE if the machine is unreachable,
 * DEADLINE_EXCEEDED if a program times out.
 */
export interface RootAccess {
  readonly simulated: boolean;
  /** The data directory of the machine's peer; defaults to that of the Debian package. */
  readonly peerDirectory?: string;
  /**
   * Runs a program without a shell, in the C locale. A non-zero exit code is a result, not an error; a missing program
   * gives 127, as in a shell. More than `MAX_OUTPUT_BYTES` of output kills the program and is an INTERNAL error.
   */
  run(program: string, args: readonly string[], options?: RunOptions): Promise<ProgramResult>;
  /** @returns the first MiB of a file as text; undefined if it does not exist */
  read(path: string): Promise<string | undefined>;
  /** Whether a file or folder exists. */
  exists(path: string): Promise<boolean>;
  /** @returns at most `bytes` of a file, starting at `offset`; empty past its end */
  readPart(path: string, offset: number, bytes: number): Promise<Uint8Array>;
  /** Takes a consistent copy of an SQLite database that is in use. Absent where root has no Node. */
  copyDatabase?(path: string, target: string): Promise<void>;
  /** Replaces a file atomically, and creates its parent folders. */
  write(path: string, text: string, mode: number): Promise<void>;
  /** Removes a file or folder recursively, if it exists. */
  remove(path: string): Promise<void>;
  /**
   * Copies a file to the machine atomically, and creates its parent folders.
   *
   * @throws MeshError INVALID_ARGUMENT if its content has a different hash
   */
  copyIn(source: SourceFile, target: string, mode: number): Promise<void>;
}

/** The part of `RootAccess` that also works for an ordinary user. */
export type UnprivilegedAccess = Pick<RootAccess, "run" | "read" | "exists">;

export const NOT_FOUND_EXIT_CODE = 127;
/** The limit of `RootAccess.read`. */
export const MAX_TEXT_BYTES = 1_048_576;
/** The limit for each of standard output and standard error. */
export const MAX_OUTPUT_BYTES = 8 * 1_048_576;

/**
 * The name of a file while it is being written, or of the marker beside such a folder. After an interruption it stays
 * until the next attempt.
 */
export function unfinished(path: string): string {
  return `${path}.unfinished`;
}
