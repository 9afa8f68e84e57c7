import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, statSync } from "node:fs";
// A named import would fail in an old Node, before the program can say which version it needs.
import nodeModule from "node:module";
import { basename, dirname, join, resolve } from "node:path";

const STICKY = 0o1000;
const GROUP_WRITES = 0o020;
const OTHERS_WRITE = 0o002;
/** Two versions of Node can be in use side by side, so a recently written cache stays. */
const STALE_AFTER_MS = 30 * 86_400_000;

/**
 * Turns on Node's compile cache for the modules that are imported afterwards, and creates its directory.
 *
 * Node runs whatever it finds there, so a directory that another user could change is neither used nor created. Under
 * `sudo -E`, for example, root has the user's home. Without a cache, a program only starts more slowly.
 */
export function useCompileCache(directory: string): void {
  if (process.env["NODE_DISABLE_COMPILE_CACHE"] !== undefined) return;
  try {
    const path = safeDirectory(resolve(directory));
    if ((statSync(path).mode & STICKY) !== 0) return;
    nodeModule.enableCompileCache(path);
    removeStaleCaches(path);
  } catch {
    // The directory is unsafe, or the disk is read-only or full.
  }
}

/** Node makes a folder for each of its versions, and never removes one. */
function removeStaleCaches(directory: string): void {
  for (const name of readdirSync(directory)) {
    if (!/^v\d+\.\d+\.\d+-/.test(name) || name.startsWith(`${process.version}-`)) continue;
    const path = join(directory, name);
    if (Date.now() - statSync(path).mtimeMs > STALE_AFTER_MS) rmSync(path, { recursive: true });
  }
}

/** @returns the directory's path without symbolic links @throws Error if it is unsafe, or cannot be created */
function safeDirectory(path: string): string {
  if (!existsSync(path)) mkdirSync(join(safeDirectory(dirname(path)), basename(path)), 0o700);
  const real = realpathSync.native(path);
  if (othersCanChange(real)) throw new Error(`Another user can change ${real}`);
  return real;
}

function othersCanChange(path: string): boolean {
  const user = process.geteuid?.();
  // Windows has no owners and modes of this kind.
  if (user === undefined) return false;
  const { mode, uid } = statSync(path);
  // An ordinary user's group is usually private, and writable by default.
  const writers = user === 0 ? GROUP_WRITES | OTHERS_WRITE : OTHERS_WRITE;
  // In a sticky directory such as /tmp, others cannot replace what we have created.
  const isShared = (mode & writers) !== 0 && (mode & STICKY) === 0;
  if (isShared || (uid !== 0 && uid !== user)) return true;
  return path !== dirname(path) && othersCanChange(dirname(path));
}
