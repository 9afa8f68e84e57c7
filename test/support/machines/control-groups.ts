import { globSync, rmdirSync } from "node:fs";
import { join } from "node:path";

/** Removes a control group and all below it, in every hierarchy. */
export function removeControlGroups(name: string): void {
  for (const group of [`/sys/fs/cgroup/*/${name}`, `/sys/fs/cgroup/${name}`].flatMap((at) => globSync(at))) {
    const inner = globSync("**/", { cwd: group }).map((path) => join(group, path));
    for (const directory of new Set([group, ...inner].toSorted().toReversed())) {
      try {
        rmdirSync(directory);
      } catch {
        // Busy until the kernel has reaped its last process. An empty group that stays does no harm.
      }
    }
  }
}
