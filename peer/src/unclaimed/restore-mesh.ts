// Loaded on demand, so that an unclaimed peer pays for the backup format only when it restores one.
import { join } from "node:path";
import { type RestoreMeshComponents, restoreMesh } from "@pi-controller/backups";
import { preparePinRestore } from "@pi-controller/pins";
import type { RestoreRequest } from "@pi-controller/schema";
import { RESTORED } from "../storage/data-directory.ts";

/** Founds a mesh from a backup. See `restoreMesh` for the result and errors. */
export function restoreFromBackup(
  components: Omit<RestoreMeshComponents, "preparePins">,
  request: RestoreRequest,
  dataDir: string,
): Promise<string> {
  const restoredPath = join(dataDir, RESTORED);
  return restoreMesh({ ...components, preparePins: preparePinRestore }, request, { restoredPath });
}
