#!/usr/bin/env node
// `pictl` where npm installed the whole project. An installation from a git address has it compiled; any other runs the sources.
import { existsSync } from "node:fs";

const compiled = new URL("../prebuilt/cli/dist/pictl.mjs", import.meta.url);
if (existsSync(compiled)) {
  await import(compiled.href);
} else {
  process.argv.splice(2, 0, "packages/cli/src/main.ts");
  await import("./bootstrap.mjs");
}
