import { errorCode } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

const FULL = new Set(["ENOSPC", "EDQUOT", "EFBIG"]);
const READ_ONLY = new Set(["EROFS", "EACCES", "EPERM"]);

/** Converts a disk error to one with a message for users. Other errors are returned unchanged. */
export function diskError(error: unknown): unknown {
  const code = error instanceof Error && "syscall" in error ? errorCode(error) : undefined;
  if (code === undefined) return error;
  if (FULL.has(code))
    return new MeshError("RESOURCE_EXHAUSTED", "The disk is full", {
      cause: error,
      manual: "guides/disks#full-or-read-only",
      reason: "DISK_FULL",
    });
  if (READ_ONLY.has(code)) {
    const message = `Cannot write to the disk (${code}): it is read-only, or belongs to another user`;
    return new MeshError("FAILED_PRECONDITION", message, {
      cause: error,
      manual: "guides/disks#full-or-read-only",
    });
  }
  if (code === "EIO")
    return new MeshError("DATA_LOSS", "The disk reported an I/O error (EIO)", {
      cause: error,
      manual: "guides/disks#damaged-files",
    });
  return error;
}
