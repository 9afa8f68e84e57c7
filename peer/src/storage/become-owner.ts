import { execFileSync } from "node:child_process";
import { statSync } from "node:fs";

/**
 * For root, who has a peer leave or recover that runs as a user of its own: what is written meanwhile has to be that
 * user's, or the peer could not start again.
 */
export function becomeOwnerOf(dataDirectory: string): void {
  const owner = statSync(dataDirectory, { throwIfNoEntry: false });
  if (process.getuid?.() !== 0 || owner === undefined || owner.uid === 0) return;
  process.setgroups?.([...groupsOf(owner)]);
  process.setgid?.(owner.gid);
  process.setuid?.(owner.uid);
}

/** All groups of a user, by number. One without an account, as of a container or another machine's disk, has one. */
export function groupsOf({ uid, gid }: { readonly uid: number; readonly gid: number }): readonly number[] {
  try {
    const groups = execFileSync("id", ["--groups", String(uid)], { encoding: "utf8", stdio: "pipe" });
    return groups.trim().split(" ").map(Number);
  } catch {
    return [gid];
  }
}
