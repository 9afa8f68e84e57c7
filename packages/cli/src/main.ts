#!/usr/bin/env node
// The entry point of `pictl`. It answers `--version` before it loads anything large.
import { homedir } from "node:os";
import { join } from "node:path";
import { useCompileCache } from "@pi-controller/runtime/compile-cache";
import { VERSION } from "./version.ts";

/** The code that a shell reports for a program that SIGPIPE has ended. */
const BROKEN_PIPE = 141;
/** How long a command may still take once nobody reads its output. */
const FINISH_WITHIN_MS = 2_000;
/** It is bundled by itself, because the compile cache covers only the files that are loaded later. */
const PROGRAM = import.meta.url.endsWith(".ts") ? "program.ts" : "cli/program.mjs";

const argv = process.argv.slice(2);
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code === "EPIPE") {
    // The reader has left, as in `pictl events list | head`. Only a command that finishes can claim success.
    setTimeout(() => process.exit(process.exitCode ?? BROKEN_PIPE), FINISH_WITHIN_MS).unref();
    return;
  }
  // For example, the disk is full.
  process.stderr.write(`Cannot write the output: ${error.message}\n`);
  process.exit(1);
});
// Lost progress messages are no reason to abandon a change halfway.
process.stderr.on("error", () => {});
if (argv.length === 1 && argv[0] === "--version") {
  process.stdout.write(`pictl ${VERSION}\n`);
} else {
  cacheCompiledCode();
  await import(new URL(PROGRAM, import.meta.url).href);
}

function cacheCompiledCode(): void {
  try {
    // Unlike `$HOME`, `homedir` also works in a system service.
    useCompileCache(join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "pictl"));
  } catch {
    // This user has no home, as in some containers.
  }
}
