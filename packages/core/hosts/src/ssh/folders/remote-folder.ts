import { MeshError } from "@pi-controller/schema";
import type { Input } from "../ssh-connection.ts";

/** Port: a folder on another machine. Every method throws a MeshError that names the cause. */
export interface RemoteFolder {
  /** Creates or replaces a file atomically, readable by its owner only. Creates the folder if needed. */
  write(name: string, content: Input, bytes: number): Promise<void>;
  /** For small files. @throws MeshError NOT_FOUND */
  read(name: string): Promise<Uint8Array>;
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
