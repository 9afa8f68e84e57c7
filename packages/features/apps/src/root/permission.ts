import type { RootAccess } from "@pi-controller/hosts";
import { APPS_SETTINGS_FILE } from "@pi-controller/hosts/app-permission";

export { allowsApps, NOT_ALLOWED, requireAllowed } from "@pi-controller/hosts/app-permission";

/** Records the owner's choice. No root action does this, or the peer could allow itself. */
export function setAppsAllowed(access: RootAccess, isAllowed: boolean): Promise<void> {
  const comment =
    "# Whether the mesh's admins may deploy apps here. Whoever deploys an app is root on this machine.";
  return access.write(APPS_SETTINGS_FILE, `${comment}\nallow-apps: ${isAllowed}\n`, 0o644);
}
