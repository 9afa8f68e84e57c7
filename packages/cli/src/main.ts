#!/usr/bin/env node
// The entry point of `pictl`. It answers `--version` before it loads anything large.
import { VERSION } from "./version.ts";

const argv = process.argv.slice(2);
// Exit quietly when the reader closes the pipe, as in `pictl events list | head`.
for (const output of [process.stdout, process.stderr]) {
  output.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code === "EPIPE") process.exit();
    // For example, the disk is full.
    process.stderr.write(`Cannot write the output: ${error.message}\n`);
    process.exit(1);
  });
}
if (argv.length === 1 && argv[0] === "--version") {
  process.stdout.write(`pictl ${VERSION}\n`);
} else {
  await import("./start/from-sources.ts");
}
