import { MeshError } from "@pi-controller/schema";
import type { Input } from "../ssh-connection.ts";

export interface ByteRange {
  readonly offset: number;
  readonly bytes: number;
}

export interface ListedFile {
  /** Relative to the listed folder. */
  readonly path: string;
  readonly bytes: number;
}

/** Port: a folder on another machine. Names may include subfolders. Every method throws a MeshError that names the cause. */
export interface RemoteFolder {
  /** Creates or replaces a file atomically, readable by its owner only. Creates the folder if needed. */
  write(name: string, content: Input, bytes: number): Promise<void>;
  /** For small files, or a range of at most 4 MiB within a file. @throws MeshError NOT_FOUND */
  read(name: string, range?: ByteRange): Promise<Uint8Array>;
  /** The files in a subfolder and below it. One that does not exist is empty. */
  list(subfolder: string): Promise<readonly ListedFile[]>;
  /** @param bytes the expected size, which sets the time limit. @returns SHA-256 in hex. @throws MeshError NOT_FOUND */
  hashOf(name: string, bytes: number): Promise<string>;
  /** @returns bytes; undefined if the file or the folder does not exist */
  sizeOf(name: string): Promise<number | undefined>;
  /** Succeeds if the file does not exist. */
  remove(name: string): Promise<void>;
  /** Closes the connection and fails any transfer in progress. */
  close(): void;
}

export function fileNotFound(folder: string, name: string): MeshError {
  return new MeshError("NOT_FOUND", `${name} is not in ${folder}`);
}

export function folderError(account: string, folder: string, reason: string): MeshError {
  return new MeshError("UNAVAILABLE", `Cannot use ${folder} as ${account}: ${reason}`);
}
