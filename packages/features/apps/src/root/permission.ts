import { isWritableOnlyByRoot, type RootAccess, type UnprivilegedAccess } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { SETTINGS_FILE } from "./places.ts";

export const NOT_ALLOWED =
  "This node does not allow apps. To allow them, run there: sudo pi-controller allow-apps";

/** Whether the machine's owner has allowed apps, in a file that only root can change. */
export async function allowsApps(access: UnprivilegedAccess): Promise<boolean> {
  const settings = (await access.read(SETTINGS_FILE)) ?? "";
  return (
    /^allow-apps:[ \t]+true[ \t]*(#.*)?$/m.test(settings) &&
    (await isWritableOnlyByRoot(access, SETTINGS_FILE))
  );
}

/** @throws MeshError PERMISSION_DENIED */
export async function requireAllowed(access: UnprivilegedAccess): Promise<void> {
  if (!(await allowsApps(access))) throw new MeshError("PERMISSION_DENIED", NOT_ALLOWED);
}

/** Records the owner's choice. No root action does this, or the peer could allow itself. */
export function setAppsAllowed(access: RootAccess, isAllowed: boolean): Promise<void> {
  const comment =
    "# Whether the mesh's admins may deploy apps here. Whoever deploys an app is root on this machine.";
  return access.write(SETTINGS_FILE, `${comment}\nallow-apps: ${isAllowed}\n`, 0o644);
}
