import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A disk of a test's own, which can be full or read-only without harm to others. */
export interface SmallDisk {
  /** Where it is mounted. */
  readonly path: string;
  /** @param how `ro` or `rw` */
  remount(how: "ro" | "rw"): void;
  /** Takes it away, also while something on it is open. */
  remove(): void;
}

/** @throws Error when it cannot be mounted: see `canMountDisks` */
export function mountSmallDisk(megabytes: number): SmallDisk {
  const path = mkdtempSync(join(tmpdir(), "small-disk-"));
  const mount = (...options: readonly string[]) =>
    execFileSync("mount", [...options, path], { stdio: "pipe" });
  try {
    mount("-t", "tmpfs", "-o", `size=${megabytes}m`, "tmpfs");
  } catch (error) {
    rmSync(path, { recursive: true });
    throw error;
  }
  return {
    path,
    remount: (how) => void mount("-o", `remount,${how}`),
    remove() {
      execFileSync("umount", ["--lazy", path]);
      rmSync(path, { recursive: true, force: true });
    },
  };
}

/** Whether this machine can have such disks, for which it takes root; in CI nothing is skipped, so there it has to. */
export function canMountDisks(): boolean {
  if (process.env["CI"] === "true") return true;
  try {
    mountSmallDisk(1).remove();
    return true;
  } catch {
    return false;
  }
}
