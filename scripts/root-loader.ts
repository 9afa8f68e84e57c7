// Runs a script that build-helper.ts has made. It is one file, which is read once, so a running program never meets the code
// of another version when the package is upgraded.
import { lstatSync, type Stats } from "node:fs";
import { basename, join } from "node:path";
import { type CachedScript, loadScript } from "../packages/core/runtime/src/cached-script.ts";

/** By then, the call that has started the program has run most of its code. */
const SAVE_AFTER_MS = 1_000;
/** Less new code than this is not worth a new cache. */
const MIN_GROWTH_BYTES = 4_096;

/**
 * Runs a script, and keeps its compiled code for the next start.
 *
 * @param cacheDirectory ignored unless it exists, and no other user has access to it
 */
export async function runRootScript(file: string, cacheDirectory: string): Promise<void> {
  const cacheFile = isPrivate(cacheDirectory) ? join(cacheDirectory, basename(file, ".js")) : undefined;
  const cached = loadScript(file, cacheFile);
  const save = (): void => {
    if (cacheFile !== undefined && hasNewCode(cached, cacheFile)) cached.replaceCache();
  };
  setTimeout(save, SAVE_AFTER_MS).unref();
  process.on("exit", save);
  await cached.script.runInThisContext();
}

function isPrivate(directory: string): boolean {
  const status = statusOf(directory);
  return status?.isDirectory() === true && status.uid === process.geteuid?.() && (status.mode & 0o077) === 0;
}

/** A valid cache only grows: each start may use other actions, and V8 discards code that has not run for a while. */
function hasNewCode({ script }: CachedScript, cacheFile: string): boolean {
  if (script.cachedDataRejected !== false) return true;
  return script.createCachedData().length > (statusOf(cacheFile)?.size ?? 0) + MIN_GROWTH_BYTES;
}

function statusOf(path: string): Stats | undefined {
  return lstatSync(path, { throwIfNoEntry: false });
}
