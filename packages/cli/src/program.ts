// Runs the command line of this process.
import { allowSlowLinks } from "@pi-controller/runtime/slow-links";
import { run } from "./run.ts";

allowSlowLinks();
process.exitCode = await run(process.argv.slice(2));
