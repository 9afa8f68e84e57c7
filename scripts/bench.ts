// `npm run bench -- NAME [flags]`: runs one benchmark; its last line is its name and figures.
import "./testing/program-path.ts";
import { join } from "node:path";
import { benchmarkNeeds, describeMissing } from "./bench/needs.ts";
import { buildPeer } from "./build.ts";
import { buildUi } from "./build-ui.ts";
import { nodeCommand, repositoryRoot } from "./processes.ts";
import { endChildrenWhenStopped, runInOwnSession } from "./testing/own-session.ts";

const [name = "", ...flags] = process.argv.slice(2);
const benchmarks = benchmarkNeeds(flags);
const needs = benchmarks.get(name);
if (needs === undefined) {
  console.error(`usage: npm run bench -- NAME [flags]\n\nBenchmarks: ${[...benchmarks.keys()].join(", ")}`);
  process.exit(2);
}
const missing = describeMissing(needs.required);
if (missing !== "") {
  console.error(`The benchmark ${name} cannot run here:\n${missing}`);
  process.exit(1);
}
const omitted = describeMissing(needs.optional);
if (omitted !== "") console.error(`The benchmark ${name} will omit some figures:\n${omitted}`);

endChildrenWhenStopped();
// Some benchmarks measure the bundled peer.
await buildUi();
await buildPeer();
// The end of the session also ends any servers that a crashed benchmark has left running.
const program = join(repositoryRoot, "test", "bench", `${name}.ts`);
process.exitCode = await runInOwnSession([...nodeCommand, "--expose-gc", program, ...flags], {
  stdio: "inherit",
});
