import type { RootAccess } from "./root-access.ts";

// The files of read-only-root.sh, which mounts the system partition read-only.

export const PROTECTION_SCRIPT = "/usr/lib/pi-controller/read-only-root.sh";
/**
 * The copy that the kernel starts as `init=`. It is outside the package, so that the machine boots even without that.
 */
export const FIRST_PROGRAM = "/usr/lib/pi-controller-read-only-root/init";
/** Explains why the system was started without protection. */
export const PROTECTION_PROBLEM = "/run/pi-controller-read-only-root";
/** The mount point of the system partition while it is read-only. */
export const PROTECTED_SYSTEM = "/.pi-controller/system";
/** Exists on a card that has, or will get, partitions for a second system. */
export const TWO_SYSTEMS = "/usr/lib/pi-controller-read-only-root/two-systems";
/** A marker on the data partition that keeps the system partition writable. */
export const CHOSEN_WRITABLE = "/.pi-controller/data/writable";

/** Whether the machine booted with a data partition. Without one, only the kernel's command line records the setting. */
export function usesDataPartition(access: Pick<RootAccess, "exists">): Promise<boolean> {
  return access.exists("/.pi-controller/data/whole");
}
