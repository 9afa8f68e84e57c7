import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";

// Each suite is a project, so that `npm test` can say of each one whether it ran.
export default defineConfig({
  test: {
    // On two cores, too: unit tests wait for sockets and disks about as much as they compute.
    maxWorkers: Math.max(2, availableParallelism() - 1),
    projects: [
      {
        test: {
          name: "unit",
          include: [
            "packages/**/src/**/*.test.ts",
            "peer/src/**/*.test.ts",
            "ui/src/**/*.test.ts",
            "scripts/**/*.test.ts",
            "test/k3s/**/*.test.ts",
          ],
          // Some use real sockets, disks and processes, on cores that they share with other tests.
          testTimeout: 20_000,
          hookTimeout: 60_000,
          // No test changes what a module keeps for all, so a worker loads each module once, not once a file.
          isolate: false,
        },
      },
      {
        test: {
          name: "integration",
          include: ["test/integration/**/*.test.ts", "test/compatibility/**/*.test.ts"],
          testTimeout: 60_000,
          hookTimeout: 60_000,
          // Each file starts several peers: in turns on a small machine.
          fileParallelism: false,
        },
      },
      // Has the computer to itself. Something else may disturb one try all the same.
      { test: { name: "timed", include: ["test/timed/**/*.test.ts"], retry: 1 } },
      { test: { name: "simulation", include: ["test/simulation/**/*.test.ts"], testTimeout: 120_000 } },
      {
        test: {
          name: "e2e",
          include: ["test/e2e/**/*.test.ts"],
          testTimeout: 180_000,
          hookTimeout: 60_000,
          fileParallelism: false,
        },
      },
      {
        test: {
          name: "kubernetes",
          include: ["test/kubernetes/**/*.test.ts"],
          testTimeout: 300_000,
          // A hook starts a cluster, and on first use builds the machines' file system.
          hookTimeout: 900_000,
          fileParallelism: false,
        },
      },
    ],
  },
});
