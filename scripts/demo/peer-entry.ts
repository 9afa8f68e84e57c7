// The source of the demo's peer.mjs: runs the bundle of peer-program.ts with Node's compile cache.
import { join } from "node:path";
import { useCompileCache } from "../../packages/core/runtime/src/compile-cache.ts";

useCompileCache(join(import.meta.dirname, "compile-cache"));
await import(new URL("chunks/program.mjs", import.meta.url).href);
