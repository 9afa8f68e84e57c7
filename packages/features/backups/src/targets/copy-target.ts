import type { StatsFs } from "node:fs";
import type { ByteRange, ListedFile } from "@pi-controller/hosts/ssh";
import { MeshError } from "@pi-controller/schema";
import type { TargetAddition } from "../contract/target.ts";

/** A target's address and credentials. Nodes store them encrypted. */
export type TargetSettings = Omit<TargetAddition, "node">;

/** The size of each part of a multipart upload. S3 allows no smaller ones. */
export const PART_BYTES = 5 * 1024 ** 2;

/** A local file that may be larger than memory. */
export interface LargeFile {
  readonly path: string;
  readonly bytes: number;
}

/**
 * Port: storage outside the mesh. Every method throws a MeshError that names the cause and contains no secret.
 * File names consist of letters, digits, hyphens and dots, and may include subfolders.
 */
export interface CopyTarget {
  /** The path on this machine; undefined for a server. */
  readonly folder?: string | undefined;
  /** The mount point of the drive that holds a folder; undefined on the system disk, and for servers. */
  readonly mountPoint?: string | undefined;
  /** Whether a folder is on a network share. */
  readonly isShare?: boolean;
  /** Measures a folder's drive; undefined for a server. */
  readonly space?: (() => Promise<StatsFs>) | undefined;
  /** Creates or replaces a file atomically. */
  write(name: string, content: Uint8Array): Promise<void>;
  /** @param range at most 4 MiB, within the file. @throws MeshError NOT_FOUND */
  read(name: string, range?: ByteRange): Promise<Uint8Array>;
  /** The files in a subfolder and below it. One that does not exist is empty. */
  list(subfolder: string): Promise<readonly ListedFile[]>;
  /** Like `write`, but streams the content. */
  writeFile(name: string, file: LargeFile): Promise<void>;
  /** @returns the size in bytes; undefined if the file or its folder does not exist */
  sizeOf(name: string): Promise<number | undefined>;
  /** Reads a whole file back. @param bytes its expected size. @returns SHA-256, hexadecimal. @throws MeshError NOT_FOUND */
  hashOf(name: string, bytes: number): Promise<string>;
  /** Succeeds if the file does not exist. */
  remove(name: string): Promise<void>;
  /** Closes connections and cancels transfers. May be called more than once. */
  close(): void;
}

export function kitRequired(): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    "Create an emergency kit first, on the Backups page or with pictl backups create-kit. Without one, whoever can read the server could guess the admins' passwords from the backups",
  );
}

export function wrongField(field: string, message: string): MeshError {
  return new MeshError("INVALID_ARGUMENT", `Invalid target: ${field}: ${message}`, {
    fields: [{ field, message }],
  });
}
