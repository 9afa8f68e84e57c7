import { lineageOf, processInfo } from "./process-tree.ts";
import { isOutputClosed } from "./system-calls.ts";

/**
 * Notes which processes have started this one: its parent and, for `npm start`, all of them up to npm. If npm is killed, its
 * shell lives on, so the parent alone would not show it.
 *
 * @returns a function that tells whether one of them has died, or nobody reads the output any more
 */
export function watchCallers(): () => boolean {
  const lineage = lineageOf(process.pid);
  const levels = isRunByNpm() ? lineage.findIndex(({ name }) => /^npm\b/.test(name)) : 1;
  if (levels === -1) {
    console.error("The npm process that started the demo has already ended.");
    return () => true;
  }
  const watched = lineage.slice(0, levels);
  return () => isOutputClosed() || watched.some(({ parent, pid }) => processInfo(pid)?.parent !== parent);
}

function isRunByNpm(): boolean {
  const { npm_execpath: runner = "", npm_lifecycle_script: script = "" } = process.env;
  return runner.endsWith("/npm-cli.js") && script.includes("scripts/start.ts");
}
