// Detects the changes to a machine after which a spare sandbox would differ from a new one.
import { hash } from "node:crypto";
import { lstatSync, readFileSync } from "node:fs";
import { SUPERVISOR } from "./places.ts";
import { HIDDEN_PATHS } from "./unit.ts";

/** systemd touches this file when it reloads, and so may have read new drop-ins. */
const UNITS_LOADED = "/run/systemd/systemd-units-load";
/** What `ProtectHome=` hides. */
const HOME_PATHS = ["/home", "/root", "/run/user"];
const COVERED_PATHS = [...HIDDEN_PATHS, ...HOME_PATHS, "/etc/passwd", "/etc/group"];

/**
 * Covers a unit's settings, and all else that systemd builds its sandbox from. A file system that is mounted later would be
 * writable in the spare, and a path that is created or replaced later would not be hidden or covered.
 *
 * @returns undefined if something cannot be read, which rules out a spare but not a run
 */
export function fingerprintOf(properties: readonly string[], paths = COVERED_PATHS): string | undefined {
  // A dead NFS server would block the whole helper, so neither a link nor a mount point may lead there.
  const statusOf = (path: string) => lstatSync(path, { throwIfNoEntry: false });
  try {
    const mounts = readFileSync("/proc/self/mountinfo", "utf8");
    const mountPoints = new Set(mounts.split("\n").map((line) => line.split(" ")[4]));
    const identities = paths
      .filter((path) => !mountPoints.has(path))
      .map(statusOf)
      .map((status) => [status?.ino, status?.birthtimeMs]);
    const versions = [SUPERVISOR, UNITS_LOADED].map((path) => statusOf(path)?.ctimeMs);
    return hash("sha256", JSON.stringify([properties, identities, versions, mounts]));
  } catch {
    return undefined;
  }
}

/**
 * Covers the mounts that a process sees. Linux reuses mount ids, so the machine's own table can look the same after a drive is
 * unmounted and mounted again. In a sandbox, that replaces the read-only copy with a writable mount.
 *
 * @returns undefined if they cannot be read, as when the process has ended
 */
export function mountsFingerprintOf(pidFile: string): string | undefined {
  try {
    return hash("sha256", readFileSync(`/proc/${readFileSync(pidFile, "utf8")}/mountinfo`));
  } catch {
    return undefined;
  }
}
