// Runs the bundled program, with the code that V8 compiled when the same command last ran.
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { loadScript } from "@pi-controller/runtime/cached-script";
import { commandWords } from "../command-index.ts";
import { cacheDirectory, cacheNameOf } from "./cache-location.ts";

const directory = cacheDirectory(process.env);
const { script, saveCache } = loadScript(
  fileURLToPath(new URL("cli/program.js", import.meta.url)),
  directory && join(directory, cacheNameOf(process.argv.slice(2), commandWords)),
);
// A command that fails has run little of its code, and its name may be a typo.
process.once("exit", (code) => code === 0 && saveCache());
await script.runInThisContext();
