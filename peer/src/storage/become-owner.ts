import { execFileSync } from "node:child_process";
import { statSync } from "node:fs";

/**
 * Switches from root to the user who owns the data directory. When root makes a peer leave or recover, the files that
 * it writes must belong to the peer's user, or the peer could not start again.
 */
export function becomeOwnerOf(dataDirectory: string): void {
  const owner = statSync(dataDirectory, { throwIfNoEntry: false });
  if (process.getuid?.() !== 0 || owner === undefined || owner.uid === 0) return;
  process.setgroups?.([...groupsOf(owner)]);
  process.setgid?.(owner.gid);
  process.setuid?.(owner.uid);
}

/**
 * The ids of a user's groups. A user without an account, as in a container or on another machine's disk, has only
 * `gid`.
 */
export function groupsOf({ uid, gid }: { readonly uid: number; readonly gid: number }): readonly number[] {
  try {
    const groups = execFileSync("id", ["--groups", String(uid)], { encoding: "utf8", stdio: "pipe" });
    return groups.trim().split(" ").map(Number);
  } catch {
    return [gid];
  }
}
