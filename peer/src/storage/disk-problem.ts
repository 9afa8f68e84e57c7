import { readFile, realpath, statfs } from "node:fs/promises";
import type { Store } from "@pi-controller/document";
import { MeshError, type StorageProblem, storageAdvice } from "@pi-controller/schema";

/** What a start needs: a log and a table of LevelDB, and logs of four databases. */
const NEEDED_BYTES = 4 * 2 ** 20;

/**
 * Why nothing can be written to the disk of a directory; undefined when something can. Looks only, so that anybody may
 * ask, as often as they like.
 */
export async function diskProblem(directory: string): Promise<"full" | "read-only" | undefined> {
  const path = await realpath(directory);
  const mounts = await readFile("/proc/self/mountinfo", "utf8").catch(() => "");
  if (isReadOnly(mounts, path)) return "read-only";
  const { bavail, bfree, bsize } = await statfs(path);
  // Some of a disk is kept for root.
  const freeBlocks = process.getuid?.() === 0 ? bfree : bavail;
  return freeBlocks * bsize < NEEDED_BYTES ? "full" : undefined;
}

/** The answer to each request that would have to be stored. */
export function diskError(problem: StorageProblem, directory: string): MeshError {
  const { is, remedy } = storageAdvice[problem];
  const code = problem === "full" ? "RESOURCE_EXHAUSTED" : "UNAVAILABLE";
  return new MeshError(code, `The disk that holds ${directory} ${is}. ${remedy}`);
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
    // Of two mounts at one place the later one is seen.
    if (at === "" || !holds || at.length < longest.length) continue;
    longest = at;
    readOnly = [fields[5], ofDisk.split(" ")[2]].some((options = "") => options.split(",").includes("ro"));
  }
  return readOnly;
}

/** The same store, except that it refuses writes where there is a reason to. */
export function refusingWrites(store: Store, reason: MeshError | undefined): Store {
  if (reason === undefined) return store;
  return {
    open: () => store.open(),
    read: () => store.read(),
    write: () => Promise.reject(reason),
    setAside: (suffix) => store.setAside(suffix),
    close: () => store.close(),
  };
}
