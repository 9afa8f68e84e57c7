import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A small file system for one test, which can fill it or make it read-only. */
export interface SmallDisk {
  /** Where it is mounted. */
  readonly path: string;
  /** @param how `ro` or `rw` */
  remount(how: "ro" | "rw"): void;
  /** Unmounts it, even while files on it are open. */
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

/** Whether such disks can be mounted, which needs root. Always true in CI, where nothing may be skipped. */
export function canMountDisks(): boolean {
  if (process.env["CI"] === "true") return true;
  try {
    mountSmallDisk(1).remove();
    return true;
  } catch {
    return false;
  }
}
