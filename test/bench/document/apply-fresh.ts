// The rival of `load.ts`: plain Yjs applies the update in the file given, in a fresh process, and prints the
// milliseconds that took. Reading the file is not counted.
import { readFileSync } from "node:fs";
import * as Y from "yjs";

const update = new Uint8Array(readFileSync(process.argv[2] ?? ""));
globalThis.gc?.();
const startedMs = performance.now();
Y.applyUpdate(new Y.Doc(), update);
console.log(performance.now() - startedMs);
