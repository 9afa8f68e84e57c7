import { errorCode } from "@pi-controller/runtime";

/** Whether a write has failed because the peer's disk is full or read-only. A state file gives the disk's error as the cause. */
export function isUnwritable(error: unknown): boolean {
  if (["ENOSPC", "EDQUOT", "EROFS", "RESOURCE_EXHAUSTED"].includes(errorCode(error) ?? "")) return true;
  return error instanceof Error && isUnwritable(error.cause);
}
