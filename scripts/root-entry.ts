// The source of helper.mjs and apps.mjs: each runs the script of the same name beside it.
import { runRootScript } from "./root-loader.ts";

/** The helper's unit creates it. It is in RAM, so it needs no writable disk, and nothing in it survives a power cut. */
const CACHE_DIRECTORY = "/run/pi-controller-code";

await runRootScript(import.meta.filename.replace(/\.mjs$/, ".js"), CACHE_DIRECTORY);
