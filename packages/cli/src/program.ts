// Runs the command line of this process.
import { allowSlowLinks } from "@pi-controller/runtime/slow-links";

allowSlowLinks();
// The build defers only the constants of modules that an `import()` reaches.
const { run } = await import("./run.ts");
process.exitCode = await run(process.argv.slice(2));
