/** What a program has answered. */
export interface ProgramResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  /** What the program reads from its standard input; nothing when left out. */
  readonly input?: string;
  /** It is ended after this time; 30 s when left out. */
  readonly timeoutMs?: number;
}

/** A file that is brought to the machine. */
export interface SourceFile {
  /** On the caller's machine. */
  readonly path: string;
  /** Lowercase hexadecimal. */
  readonly sha256: string;
}

/**
 * Port: a machine's root, reduced to what the acts of a host need. The acts are written once, over this; adapters
 * differ in nothing else. Paths are absolute and come from the acts, never from their callers.
 *
 * All throw MeshError: RESOURCE_EXHAUSTED when the disk is full, UNAVAILABLE when the machine cannot be reached,
 * DEADLINE_EXCEEDED for a program that took too long.
 */
export interface RootAccess {
  /** True when nothing of the machine is real. */
  readonly simulated: boolean;
  /** Where the machine's peer keeps what is its own; left out: where the package has it. */
  readonly peerDirectory?: string;
  /**
   * Runs a program by its arguments, without a shell, in the C locale. A program that fails is an answer, too; one that
   * is not there has the exit code 127, as in a shell. It is ended when it writes more than `MAX_OUTPUT_BYTES`, which is
   * an INTERNAL error.
   */
  run(program: string, args: readonly string[], options?: RunOptions): Promise<ProgramResult>;
  /** @returns the text of a file, of which 1 MiB at most; undefined when there is none */
  read(path: string): Promise<string | undefined>;
  /** Whether there is a file or a folder of this name. */
  exists(path: string): Promise<boolean>;
  /** @returns at most `bytes` of a file, from `offset` on; none behind its end */
  readPart(path: string, offset: number, bytes: number): Promise<Uint8Array>;
  /** Copies a SQLite database as it is at one moment, while others write to it. Left out where root has no Node. */
  copyDatabase?(path: string, target: string): Promise<void>;
  /** Puts a text in the place of a file, whole or not at all, and makes the folders above it. */
  write(path: string, text: string, mode: number): Promise<void>;
  /** Removes a file, or a folder with all in it, if it is there. */
  remove(path: string): Promise<void>;
  /**
   * Puts a file in its place, whole or not at all, and makes the folders above it.
   *
   * @throws MeshError INVALID_ARGUMENT when its content has another hash
   */
  copyIn(source: SourceFile, target: string, mode: number): Promise<void>;
}

/** The part of `RootAccess` that also works for an ordinary user. */
export type UnprivilegedAccess = Pick<RootAccess, "run" | "read" | "exists">;

export const NOT_FOUND_EXIT_CODE = 127;
/** Of a file that is read as text. */
export const MAX_TEXT_BYTES = 1_048_576;
/** Of each of a program's two outputs. */
export const MAX_OUTPUT_BYTES = 8 * 1_048_576;

/** Name of a file while it is being written, and of the mark beside a folder that is; one that was interrupted leaves it behind, until it is tried again. */
export function unfinished(path: string): string {
  return `${path}.unfinished`;
}
