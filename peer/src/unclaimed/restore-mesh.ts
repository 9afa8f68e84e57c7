// Loaded on demand, so that an unclaimed peer pays for the backup format only when it restores one.
import { type RestoreMeshComponents, restoreMesh } from "@pi-controller/backups/restore";
import { manifests } from "@pi-controller/catalog/manifests";
import { stateIn } from "@pi-controller/feature/state";
import { preparePinRestore } from "@pi-controller/pins";
import type { Logger } from "@pi-controller/runtime";
import type { RestoreRequest } from "@pi-controller/schema";
import { ownVault } from "../member/own-seal.ts";

/** Founds a mesh from a backup. See `restoreMesh` for the result and errors. */
export function restoreFromBackup(
  components: Omit<RestoreMeshComponents, "preparePins" | "state"> & {
    readonly logger: Logger;
    readonly privateKey: { readonly raw: Uint8Array };
  },
  request: RestoreRequest,
  dataDir: string,
): Promise<string> {
  const vault = ownVault(components.privateKey, manifests.backups.vaultSubject);
  const state = stateIn(dataDir, manifests.backups, { ...components, vault });
  return restoreMesh({ ...components, preparePins: preparePinRestore, state }, request);
}
