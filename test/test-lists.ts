// Tests that `scripts/test.ts` treats specially. Each entry is a file, or a folder with a trailing slash.

/** Tests about time. They run a second time with the clock a year ahead, which exposes hard-coded dates. */
export const datedTests: readonly string[] = [
  "packages/core/trust/src/certificates/",
  "packages/core/access/src/certificates/",
  "packages/core/access/src/tokens/",
  "test/compatibility/data.test.ts",
  "test/integration/clock.test.ts",
];

/** Scenarios that are slow by nature. They belong to `npm test -- system`, and start before shorter files. */
export const slowTests: readonly string[] = [
  "packages/core/mesh/src/libp2p/stranger-flood.test.ts",
  "packages/core/trust/src/enrolment/hostile-joins.test.ts",
  "test/e2e/home-assistant.test.ts",
  "test/e2e/jobs.test.ts",
  "test/e2e/nemesis.test.ts",
  "test/e2e/partition.test.ts",
  "test/integration/backups.test.ts",
  "test/integration/cluster-coordinator.test.ts",
  "test/integration/cluster-recovery.test.ts",
  "test/integration/damaged-files.test.ts",
  "test/integration/duplicate.test.ts",
  "test/integration/enrolment.test.ts",
  "test/integration/gpio-power.test.ts",
  "test/integration/gpio.test.ts",
  "test/integration/hostile-load.test.ts",
  "test/integration/jobs.test.ts",
  "test/integration/revocation-latency.test.ts",
  "test/integration/revocation.test.ts",
  "test/integration/secrets.test.ts",
  "test/integration/state.test.ts",
  "test/integration/stolen-card.test.ts",
];

/** Tests that measure how soon something happens. They never run beside a Kubernetes cluster, which loads every core. */
export const latencyTests: readonly string[] = [
  "test/e2e/gpio-partition.test.ts",
  "test/e2e/jobs.test.ts",
  "test/e2e/nemesis.test.ts",
  "test/e2e/kernel.test.ts",
  "test/e2e/pigpio.test.ts",
  "test/e2e/stop-page.test.ts",
  "test/integration/hostile-load.test.ts",
  "test/integration/pigpiod.test.ts",
  "test/integration/revocation.test.ts",
];

/** Tests whose limits assume two idle cores. Nothing runs beside them. */
export const soloTests: readonly string[] = [
  "test/e2e/nemesis-detection.test.ts",
  "test/e2e/package.test.ts",
  "test/e2e/small-machine.test.ts",
  "test/integration/revocation-latency.test.ts",
];
