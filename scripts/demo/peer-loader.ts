// The source of the demo's peer.mjs: runs the bundle of peer-program.ts, with the code that V8 compiled in an earlier run.
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { loadScript } from "../../packages/core/runtime/src/cached-script.ts";

type Program = (require: NodeJS.Require, directory: string, url: string) => Promise<void>;

const file = join(import.meta.dirname, "chunks", "program.js");
const { saveCache, script } = loadScript(file, `${file}.cache`);
process.on("exit", (code) => {
  if (code === 0) saveCache();
});
await (script.runInThisContext() as Program)(createRequire(file), dirname(file), pathToFileURL(file).href);
