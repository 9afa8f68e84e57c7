import { statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { makeDirectory } from "@pi-controller/runtime/files";

/** Creates the user's directory for compiled code. @returns undefined if there can be none; pictl then only starts more slowly */
export function cacheDirectory(env: NodeJS.ProcessEnv): string | undefined {
  if (env["NODE_DISABLE_COMPILE_CACHE"] !== undefined) return undefined;
  try {
    // Unlike `$HOME`, `homedir` also works in a system service.
    const directory = resolve(env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "pictl");
    // `sudo -E` keeps the user's home, where root must leave nothing that the user cannot change.
    if (process.geteuid?.() === 0 && ownerOf(directory) !== 0) return undefined;
    makeDirectory(directory, 0o700);
    return directory;
  } catch {
    return undefined;
  }
}

/** The user id of the owner of an absolute path, or of its nearest parent that exists. */
function ownerOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.uid ?? ownerOf(dirname(path));
}

/**
 * The name of the cache file for a command line. Commands run different code, so each has its own.
 *
 * @param commandWords the second words that count; any other may be the name of a node
 */
export function cacheNameOf(argv: readonly string[], commandWords: readonly string[] = []): string {
  const [word = "help", second = ""] = argv.includes("--help") || argv.includes("-h") ? [] : argv;
  if (!/^[a-z][a-z-]{0,31}$/.test(word)) return "other.cache";
  return commandWords.includes(second) ? `${word}.${second}.cache` : `${word}.cache`;
}
