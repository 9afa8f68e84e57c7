import type { CopyTarget, TargetSettings } from "./copy-target.ts";
import type { KnownDrives } from "./folder/drive.ts";

/**
 * Connects to a backup target. The code for each kind is loaded on first use.
 *
 * @param drives a folder on one of these drives opens only while that drive is mounted
 * @param onVersionsKept called when a bucket has only hidden a file that was removed
 * @throws MeshError INVALID_ARGUMENT naming the field; UNAVAILABLE, PERMISSION_DENIED
 */
export async function openTarget(
  settings: TargetSettings,
  drives?: KnownDrives,
  onVersionsKept?: (reason: string) => void,
): Promise<CopyTarget> {
  switch (settings.kind) {
    case "folder":
      return (await import("./folder/folder-target.ts")).folderTarget(settings.place, drives);
    case "s3":
      return (await import("./s3/s3-target.ts")).s3Target(settings, onVersionsKept);
    case "ssh":
      return (await import("./ssh-target.ts")).sshTarget(settings);
  }
}
