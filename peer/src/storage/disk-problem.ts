import { readFile, realpath, rm, statfs, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { errorCode } from "@pi-controller/runtime";
import { MeshError, type StorageProblem, storageAdvice } from "@pi-controller/schema";
import { BOOT_EPOCH } from "./data-directory.ts";

/** The space that a start needs: LevelDB's log and one table, and the logs of four databases. */
const NEEDED_BYTES = 4 * 2 ** 20;
const NEEDED_INODES = 64;
/** After an error, ext4 keeps `rw` and adds `emergency_ro`. */
const READ_ONLY_OPTION = /(^|,)(emergency_)?ro(,|$)/;
/** Named like the peer's other temporary files, in case a kill leaves it behind. */
const PROBE = `${BOOT_EPOCH}.new`;

/**
 * Why the disk that holds a directory cannot be written, judging by its mount options and free space; undefined if it can.
 *
 * @param moreBytes space that is needed besides that for a start
 */
async function visibleProblem(directory: string, moreBytes = 0): Promise<"full" | "read-only" | undefined> {
  const path = await realpath(directory);
  const mounts = await readFile("/proc/self/mountinfo", "utf8").catch(() => "");
  if (isReadOnly(mounts, path)) return "read-only";
  const { bavail, bfree, bsize, ffree, files } = await statfs(path);
  // Part of a file system is reserved for root.
  const freeBlocks = process.getuid?.() === 0 ? bfree : bavail;
  // File systems without a fixed number of inodes report none.
  const lacksInodes = files > 0 && ffree < NEEDED_INODES;
  return lacksInodes || freeBlocks * bsize < NEEDED_BYTES + moreBytes ? "full" : undefined;
}

/** Like `visibleProblem`, but also writes one byte, without a sync: some kernels show no sign that a disk refuses writes. */
export async function probeDisk(directory: string, moreBytes = 0): Promise<StorageProblem | undefined> {
  const problem = await visibleProblem(directory, moreBytes);
  if (problem !== undefined) return problem;
  try {
    await writeAndRemove(join(directory, PROBE));
    return undefined;
  } catch (error) {
    // Wrong permissions are no fault of the disk, and are reported when the files are opened.
    const code = errorCode(error);
    return code === "EACCES" || code === "EPERM" ? undefined : problemOfError(error);
  }
}

async function writeAndRemove(path: string): Promise<void> {
  try {
    await writeFile(path, "\n", { mode: 0o600 });
  } finally {
    await rm(path, { force: true });
  }
}

/** Classifies the error of a failed write. */
export function problemOfError(error: unknown): StorageProblem {
  const code = errorCode(error);
  if (code === "ENOSPC" || code === "EDQUOT" || code === "RESOURCE_EXHAUSTED") return "full";
  return code === "EROFS" ? "read-only" : "failing";
}

/** The error for every request that would have to be stored. */
export function diskError(problem: StorageProblem, directory: string): MeshError {
  const { is, remedy } = storageAdvice[problem];
  const code = problem === "full" ? "RESOURCE_EXHAUSTED" : "UNAVAILABLE";
  return new MeshError(code, `The disk that holds ${directory} ${is}. ${remedy}`, {
    manual: "guides/disks#full-or-read-only",
    ...(problem === "full" && { reason: "DISK_FULL" }),
  });
}

/** @param mounts as in /proc/self/mountinfo, see proc_pid_mountinfo(5) */
export function isReadOnly(mounts: string, path: string): boolean {
  let longest = "";
  let readOnly = false;
  for (const line of mounts.split("\n")) {
    const [own = "", ofDisk = ""] = line.split(" - ");
    const fields = own.split(" ");
    const at = (fields[4] ?? "").replaceAll(/\\(\d{3})/g, (_, octal: string) =>
      String.fromCharCode(Number.parseInt(octal, 8)),
    );
    const holds = at === "/" || path === at || path.startsWith(`${at}/`);
    // A later mount hides an earlier one at the same path.
    if (at === "" || !holds || at.length < longest.length) continue;
    longest = at;
    readOnly = [fields[5], ofDisk.split(" ")[2]].some((options = "") => READ_ONLY_OPTION.test(options));
  }
  return readOnly;
}
