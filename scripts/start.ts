// `npm start`: a mesh of several peers on this machine, with simulated hardware. demo/README.md describes the parts.
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { watchCallers } from "./demo/callers.ts";
import { keep } from "./demo/keeper.ts";
import { type DemoOptions, readFlags } from "./demo/options.ts";

const { keptDirectory, ...flags } = readFlags();
const isAbandoned = watchCallers();
const options: DemoOptions = {
  ...flags,
  directory: resolve(keptDirectory ?? mkdtempSync(join(tmpdir(), "pi-controller-"))),
  isTemporary: keptDirectory === undefined,
  startedAtMs: performance.timeOrigin,
};
// Spares the other processes from stripping the same types at every start.
process.env.NODE_COMPILE_CACHE ??= join(import.meta.dirname, "../node_modules/.cache/demo-scripts");
await keep("keeper.ts", options, isAbandoned);
