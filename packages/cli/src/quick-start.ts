import { enableCompileCache } from "node:module";
import { makeDirectory } from "@pi-controller/runtime";

/** What makes a start shorter. To be called before zod is loaded. @param cacheDirectory for what Node compiles */
export function startQuickly(cacheDirectory: string): void {
  try {
    // Node would look for ever for a folder that cannot be made.
    makeDirectory(cacheDirectory, 0o700);
    enableCompileCache(cacheDirectory);
  } catch {
    // It only takes longer.
  }
  // A command uses each schema once, so compiling it would only cost time. Zod finds this when it is loaded.
  Object.assign(globalThis, { __zod_globalConfig: { jitless: true } });
}
