import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { buildCache } from "./build-cache.ts";

/** Debian source package; the patch is made for its version in Debian 12. */
export const PIGPIO_SOURCE_PACKAGE = "pigpio";

/** The repository's part of the build: a patch, and a stand-in for a Pi's registers. */
export const PIGPIOD_FILES = {
  patch: fileURLToPath(new URL("../pigpiod/pigpiod.patch", import.meta.url)),
  registers: fileURLToPath(new URL("../pigpiod/mock-registers.c", import.meta.url)),
} as const;

/** Where `npm run pigpiod` puts the daemon. */
export const pigpiodDirectory = buildCache(
  "pigpiod",
  `${PIGPIO_SOURCE_PACKAGE} ${process.versions.modules}`,
  Object.values(PIGPIOD_FILES),
);

/** The daemon's executable, which exists once it has been built. */
export const pigpiodProgram = join(pigpiodDirectory, "pigpiod");

/** pigpio's addon on the same registers, and the DMA engine as a program of its own. */
export const simulatedAddon = join(pigpiodDirectory, "pigpio.node");
export const dmaEngineProgram = join(pigpiodDirectory, "dma-engine");

/** Why tests against it cannot run here; undefined when they can. */
export function pigpiodMissing(): string | undefined {
  return existsSync(pigpiodProgram)
    ? undefined
    : "needs a pigpiod with memory in place of registers: run `npm run pigpiod`, once";
}
