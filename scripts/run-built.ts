// The peer as it ships, built at the first start and when its sources have changed.
import { join } from "node:path";
import { execve } from "node:process";
import { buildPeer } from "./build.ts";
import { buildUi } from "./build-ui.ts";
import { bundleDirectory } from "./processes.ts";

const launcher = join(bundleDirectory, "pi-controller");
await buildUi();
await buildPeer();
// Always available on Linux.
execve?.(launcher, [launcher, ...process.argv.slice(2)], { ...process.env, NODE: process.execPath });
