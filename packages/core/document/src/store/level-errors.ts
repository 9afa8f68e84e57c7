import { MeshError } from "@pi-controller/schema";

/** LevelDB maps its tables into memory, and reports EINVAL for one that is empty or shorter than it should be. */
const UNREADABLE_TABLE = /\.(ldb|sst): Invalid argument/;

/** Maps LevelDB and file system errors to the error codes of the `Store` port. */
export function toMeshError(error: unknown, directory: string): MeshError {
  if (error instanceof MeshError) return error;
  const texts = causes(error);
  const has = (...parts: readonly string[]) =>
    parts.some((part) => texts.some((text) => text.includes(part)));
  const options = { cause: error };
  if (has("LEVEL_LOCKED")) {
    return new MeshError(
      "FAILED_PRECONDITION",
      `Another peer is using ${directory}: stop it, or choose another data directory`,
      options,
    );
  }
  if (has("No space left on device", "ENOSPC", "Disk quota exceeded", "EDQUOT", "File too large")) {
    return new MeshError("RESOURCE_EXHAUSTED", `The disk that holds ${directory} is full`, {
      ...options,
      manual: "guides/disks#full-or-read-only",
      reason: "DISK_FULL",
    });
  }
  const isCorrupt = has("LEVEL_CORRUPTION", "LEVEL_DECODE_ERROR", "Corruption", "checksum mismatch");
  const isFileMissing = has("CURRENT", "No such file or directory");
  if (isCorrupt || isFileMissing || texts.some((text) => UNREADABLE_TABLE.test(text))) {
    return damagedError(directory, error);
  }
  const reason = texts.at(-1) ?? "unknown";
  return new MeshError("UNAVAILABLE", `Cannot use the database in ${directory}: ${reason}`, options);
}

export function damagedError(directory: string, cause?: unknown): MeshError {
  return new MeshError("DATA_LOSS", `The database in ${directory} is damaged`, { cause });
}

function causes(error: unknown): readonly string[] {
  const texts: string[] = [];
  for (let current = error; current instanceof Error; current = current.cause) {
    if ("code" in current && typeof current.code === "string") texts.push(current.code);
    texts.push(current.message);
  }
  return texts;
}
