// The source of helper.mjs and apps.mjs: each runs NAME-program.mjs with Node's compile cache.
import { existsSync } from "node:fs";
import { useCompileCache } from "../packages/core/runtime/src/compile-cache.ts";

/** The helper's unit creates it. It is in RAM, so it needs no writable disk, and nothing in it survives a power cut. */
const CACHE_DIRECTORY = "/run/pi-controller-code";

if (existsSync(CACHE_DIRECTORY)) useCompileCache(CACHE_DIRECTORY);
await import(import.meta.url.replace(/\.mjs$/, "-program.mjs"));
