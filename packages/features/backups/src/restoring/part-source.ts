// What a restore, new keys and an old card have in common: each brings back saved parts with a `RecoveryRun`.
import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import { partTasks, type TaskSource } from "@pi-controller/feature/recovery";
import { MeshError } from "@pi-controller/schema";

/** Time for a restored object to reach the node of one that refers to it, such as the job of a rule. */
export const RETRY_DELAYS_MS = [250, 500, 1_000, 2_000];

export interface SavedPart {
  readonly part: BackupPart;
  /** Not parsed yet. */
  readonly saved: unknown;
}

/** @param remark receives each sentence for the result, possibly more than once */
export function partSource(
  { part, saved }: SavedPart,
  request: PartRestoreRequest,
  remark?: (text: string) => void,
): TaskSource {
  return {
    name: part.name,
    tasks() {
      const { data, success } = part.schema.safeParse(saved);
      if (!success)
        throw new MeshError(
          "FAILED_PRECONDITION",
          "This release cannot read that part: upgrade, and continue",
        );
      for (const text of part.remarks?.(data, request) ?? []) remark?.(text);
      return partTasks(part, data, request, remark);
    },
  };
}
