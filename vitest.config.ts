import { availableParallelism } from "node:os";
import { defineConfig, type TestProjectInlineConfiguration, type TestUserConfig } from "vitest/config";
import { type Project, projectPatterns } from "./scripts/testing/test-files.ts";

const SETUP_FILES = ["test/support/own-compile-cache.ts", "test/support/wait-defaults.ts"];

function project(name: Project, options: TestUserConfig): TestProjectInlineConfiguration {
  const shared = {
    setupFiles: SETUP_FILES,
    // The default of one second is too short for a busy machine. A test that checks a latency passes its own `timeout`.
    expect: { poll: { timeout: 15_000 } },
    // `npm test` starts many vitest processes; the cache spares each one transforming the same sources again.
    fsModuleCache: true,
  };
  return { test: { name, include: projectPatterns[name], ...shared, ...options } };
}

export default defineConfig({
  test: {
    // Two workers even on two cores: unit tests wait for sockets and disks about as much as they compute.
    maxWorkers: Math.max(2, availableParallelism() - 1),
    // Timeouts only catch tests that hang. A test that checks a latency asserts it.
    projects: [
      // No unit test changes a module's state, so each worker loads a module only once.
      project("unit", {
        testTimeout: 120_000,
        hookTimeout: 120_000,
        isolate: false,
        setupFiles: [...SETUP_FILES, "test/support/property-seed.ts"],
      }),
      project("simulation", { testTimeout: 120_000 }),
      // These files start several processes each. `npm test` decides which may run side by side.
      project("integration", { testTimeout: 120_000, hookTimeout: 120_000, fileParallelism: false }),
      project("e2e", { testTimeout: 180_000, hookTimeout: 120_000, fileParallelism: false }),
      // A hook starts a cluster, and on first use builds the machines' file system.
      project("kubernetes", { testTimeout: 300_000, hookTimeout: 900_000, fileParallelism: false }),
      project("timed", { fileParallelism: false }),
    ],
  },
});
