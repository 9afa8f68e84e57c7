// `npm run pigpiod`: builds pigpio's daemon and addon with memory in place of a Pi's registers, unless they are there.
import { copyFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import {
  dmaEngineProgram,
  PIGPIO_SOURCE_PACKAGE,
  PIGPIOD_FILES,
  pigpiodDirectory,
  pigpiodProgram,
  simulatedAddon,
} from "../test/support/pigpiod-build.ts";
import { buildOnce } from "./build-once.ts";
import { downloadSource } from "./debian-source.ts";
import { repositoryRoot } from "./processes.ts";

await buildOnce({
  what: "pigpiod",
  directory: pigpiodDirectory,
  result: pigpiodProgram,
  programs: { gcc: "gcc libc6-dev", "g++": "g++", patch: "patch", tar: "tar" },
  build: async (directory, succeed) => {
    const source = downloadSource(PIGPIO_SOURCE_PACKAGE, directory);
    const tree = join(directory, "pigpio");
    mkdirSync(tree);
    await succeed(tree, ["tar", "--extract", "--strip-components=1", `--file=${source}`]);
    await succeed(tree, ["patch", "--quiet", "--strip=1", `--input=${PIGPIOD_FILES.patch}`]);
    copyFileSync(PIGPIOD_FILES.registers, join(tree, "mock-registers.c"));
    // pigpio calls its callbacks through `void (*)()`, which takes no arguments in C23. pigpio.c includes our file.
    const gcc = ["gcc", "-std=gnu17", "-O1", "-pthread", "pigpio.c", "command.c"];
    await succeed(tree, [...gcc, "-o", "pigpiod", "pigpiod.c"]);
    mkdirSync(pigpiodDirectory, { recursive: true });
    await succeed(tree, [...gcc, "-o", dmaEngineProgram, "-DMOCK_ENGINE"]);
    await succeed(repositoryRoot, [process.execPath, "scripts/build-addons.mjs", ".", process.arch, tree]);
    copyFileSync(join(tree, "pigpio.node"), simulatedAddon);
    return join(tree, "pigpiod");
  },
});
