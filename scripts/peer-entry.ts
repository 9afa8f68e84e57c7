// The source of dist/peer.mjs: starts the bundled peer with Node's compile cache, and tunes V8 for a small machine.
import nodeModule from "node:module";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { useCompileCache } from "../packages/core/runtime/src/compile-cache.ts";

/** By then, a peer has also loaded the code for its first connections and requests. */
const SETTLE_AFTER_MS = 5_000;
/** V8 collects twice to shrink the heap of a process that has gone quiet, 8 to 16 s after its start. */
const SHRINK_WITHIN_MS = 20_000;
/** V8's default for the number of full collections after which it discards a function that has not run. */
const USUAL_BYTECODE_AGE = 6;
/** The larger modules of Node that every start loads. Listening on a port loads `cluster`. */
const BUILTINS_AT_START = ["assert", "cluster", "crypto", "dns", "https", "perf_hooks", "worker_threads"];

if (Number.parseInt(process.versions.node, 10) < 26) {
  console.error(
    `Pi-Controller needs Node 26 or later; this is ${process.version}. Choose another one with NODE=...`,
  );
  process.exit(1);
}

// Any change of a flag makes V8 reject the compiled code of Node's own modules, so those come first.
for (const name of BUILTINS_AT_START) process.getBuiltinModule(name);
// V8 never discards a function that its baseline compiler has compiled, even if only the start needed it.
setFlagsFromString("--no-sparkplug");

// The names of chunks change with each version, so installing a package and building dist/ both delete this cache.
useCompileCache(join(process.env.CACHE_DIRECTORY ?? import.meta.dirname, "compile-cache"));
// Returns when a command has finished, or the peer is serving.
await import("../peer/src/main.ts");

setTimeout(settle, SETTLE_AFTER_MS).unref();

function settle(): void {
  // Node would save the cache only at the exit, and a peer is seldom shut down cleanly. This also frees its copy in memory.
  nodeModule.flushCompileCache();
  // Makes V8 collect sooner and compact its heap, which otherwise grows for hours under use.
  setFlagsFromString("--optimize-for-size");
  // Lets the next collections discard the code of the start. An idle peer would take hours to reach the usual age.
  setFlagsFromString("--sparkplug --bytecode-old-age=1");
  setTimeout(() => setFlagsFromString(`--bytecode-old-age=${USUAL_BYTECODE_AGE}`), SHRINK_WITHIN_MS).unref();
}
