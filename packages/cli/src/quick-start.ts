import { enableCompileCache } from "node:module";
import { makeDirectory } from "@pi-controller/runtime";

let commandLine: readonly string[] = [];

/** The one command line that this process runs. Empty in a program that uses pictl as a library, which gets all features. */
export function onlyCommandLine(): readonly string[] {
  return commandLine;
}

/** Shortens the start-up for one command line. Call it before zod is loaded. @param cacheDirectory for Node's compile cache */
export function startQuickly(argv: readonly string[], cacheDirectory: string): void {
  commandLine = argv;
  try {
    // Node would hang on a directory that cannot be created.
    makeDirectory(cacheDirectory, 0o700);
    enableCompileCache(cacheDirectory);
  } catch {
    // Without the cache, pictl only starts more slowly.
  }
  // A command uses each schema once, so compiling it would only cost time. Zod reads this setting when it loads.
  Object.assign(globalThis, { __zod_globalConfig: { jitless: true } });
}
