// Runs the program from its TypeScript sources. The build replaces this file with `from-bundle.ts`.
import { enableCompileCache } from "node:module";
import { cacheDirectory } from "./cache-location.ts";

const directory = cacheDirectory(process.env);
if (directory !== undefined) enableCompileCache(directory);
await import("../program.ts");
