// Shared by the root actions that run Compose apps, and those that open a shell in their containers.
import { MeshError } from "@pi-controller/schema";
import type { UnprivilegedAccess } from "../root-access.ts";
import { isWritableOnlyByRoot } from "./folders.ts";

export const APPS_SETTINGS_FILE = "/etc/pi-controller/apps.yaml";
export const NOT_ALLOWED =
  "This node does not allow apps. To allow them, run there: sudo pi-controller allow-apps";

/** Whether the machine's owner has allowed apps, in a file that only root can change. */
export async function allowsApps(access: UnprivilegedAccess): Promise<boolean> {
  const settings = (await access.read(APPS_SETTINGS_FILE)) ?? "";
  return (
    /^allow-apps:[ \t]+true[ \t]*(#.*)?$/m.test(settings) &&
    (await isWritableOnlyByRoot(access, APPS_SETTINGS_FILE))
  );
}

/** @throws MeshError PERMISSION_DENIED */
export async function requireAllowed(access: UnprivilegedAccess): Promise<void> {
  if (!(await allowsApps(access))) throw new MeshError("PERMISSION_DENIED", NOT_ALLOWED);
}
