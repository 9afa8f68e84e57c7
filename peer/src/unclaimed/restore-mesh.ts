// Loaded on demand, so that an unclaimed peer pays for the backup format only when it restores one.
import { type RestoreMeshComponents, restoreMesh } from "@pi-controller/backups/restore";
import { manifests } from "@pi-controller/catalog/manifests";
import { stateIn } from "@pi-controller/feature/state";
import { preparePinRestore } from "@pi-controller/pins";
import type { Logger } from "@pi-controller/runtime";
import type { RestoreRequest } from "@pi-controller/schema";

/** Founds a mesh from a backup. See `restoreMesh` for the result and errors. */
export function restoreFromBackup(
  components: Omit<RestoreMeshComponents, "preparePins" | "state"> & { readonly logger: Logger },
  request: RestoreRequest,
  dataDir: string,
): Promise<string> {
  const state = stateIn(dataDir, manifests.backups, components);
  return restoreMesh({ ...components, preparePins: preparePinRestore, state }, request);
}
