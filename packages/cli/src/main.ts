#!/usr/bin/env node
// The program `pictl`. What can be answered at once is, before anything large is loaded.
import { VERSION } from "./version.ts";

const argv = process.argv.slice(2);
// The reader has seen enough, as in `pictl events list | head`: no reason to go on, nor to complain.
for (const output of [process.stdout, process.stderr]) {
  output.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code === "EPIPE") process.exit();
    // As on a full disk.
    process.stderr.write(`Cannot write the output: ${error.message}\n`);
    process.exit(1);
  });
}
if (argv.length === 1 && argv[0] === "--version") {
  process.stdout.write(`pictl ${VERSION}\n`);
} else {
  const { XDG_CACHE_HOME: cache = `${process.env["HOME"] ?? ""}/.cache` } = process.env;
  const { startQuickly } = await import("./quick-start.ts");
  startQuickly(`${cache}/pictl`);
  const { run } = await import("./run.ts");
  process.exitCode = await run(argv);
}
