import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

/**
 * Tests that run only in the guest. The separate configuration keeps normal runs from finding them. `run-tests.ts` starts
 * it.
 */
export default defineConfig({
  root: fileURLToPath(new URL("../..", import.meta.url)),
  // The repository is read-only in the guest.
  cacheDir: "/tmp/vite",
  test: {
    name: "kernel",
    include: ["test/kernel/**/*.kernel.test.ts"],
    // These only catch tests that hang, also on a busy machine.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 100_000 } },
    // The guest has one processor, and one set of pins.
    fileParallelism: false,
    pool: "threads",
    maxWorkers: 1,
    isolate: false,
  },
});
