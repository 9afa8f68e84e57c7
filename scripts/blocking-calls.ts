// The exceptions of blocking-calls.test.ts.

/** Sources that never run in a peer's process: pictl, the SDK, the root helper, the card set-up and one-off commands. */
export const OTHER_PROGRAMS: readonly RegExp[] = [
  /^packages\/(cli|client|core\/cli-kit)\//,
  /^packages\/core\/hardware\/src\/pigpio\/dma-program\.ts$/,
  /^packages\/features\/[^/]+\/src\/(cli|root)\//,
  /^packages\/features\/kubernetes\/src\/board\/board-plugin\.ts$/,
  /^packages\/features\/machine\/src\/peripherals\/peripherals-program\.ts$/,
  /^packages\/features\/upgrades\/src\/updates\/apt-keys\.ts$/,
  /^peer\/src\/(card|helper|status)\//,
];

/** By reason and file, the calls that it may make, in alphabetical order. */
export const ALLOWED_CALLS: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  "A database, whose syncs are off; see the package's README": {
    "packages/core/database/src/database.ts": ["PRAGMA wal_checkpoint"],
    "packages/core/database/src/disk.ts": ["openSync", "readSync"],
    "packages/core/database/src/files.ts": ["chmodSync", "openSync"],
    "packages/core/database/src/open.ts": [
      "DatabaseSync",
      "PRAGMA synchronous = OFF",
      "PRAGMA wal_autocheckpoint = 0",
    ],
  },
  "LevelDB syncs in the thread pool, one batch at a time": {
    "packages/core/document/src/store/batched-level.ts": ["sync: true"],
  },
  "Runs in a child process, or in the root helper": {
    "packages/core/database/src/check-file.ts": ["DatabaseSync"],
    "packages/core/hosts/src/local/local-access.ts": ["DatabaseSync"],
    "packages/features/backups/src/clusters/check-datastore.ts": ["DatabaseSync"],
  },
  "Not on a disk: /dev, /proc, /run, /sys, or a pod's service account": {
    "packages/core/hardware/src/gpio/gpiod/edge-reader.ts": ["readSync"],
    "packages/core/hardware/src/gpio/gpiod/gpio-kernel.ts": ["openSync", "readdirSync"],
    "packages/core/hardware/src/linux/file-tree.ts": ["readFileSync"],
    "packages/core/hardware/src/linux/overload.ts": ["readFileSync"],
    "packages/core/kube/src/kubeconfig.ts": ["readFileSync"],
    "packages/core/runtime/src/network-addresses.ts": ["readFileSync"],
    "packages/features/jobs/src/runner/control-pipe.ts": ["openSync", "writeSync"],
    "peer/src/machine/host.ts": ["renameSync", "writeFileSync"],
    "peer/src/machine/machine-time.ts": ["readFileSync"],
  },
  "Only while the peer starts or exits": {
    "packages/core/runtime/src/compile-cache.ts": ["mkdirSync", "readdirSync", "realpathSync", "rmSync"],
    "peer/src/log-output.ts": ["writeSync"],
    "peer/src/member/authentication.ts": ["readLimitedFileSync"],
    "peer/src/member/user-socket.ts": ["readFileSync"],
    "peer/src/storage/become-owner.ts": ["execFileSync"],
    "peer/src/storage/data-directory.ts": ["makeDirectory"],
    "peer/src/version.ts": ["readFileSync"],
    "scripts/peer-entry.ts": ["flushCompileCache"],
  },
  "Creates a directory once in a node's life": {
    "packages/core/feature/src/state/disk.ts": ["makeDirectory"],
    "packages/features/jobs/src/scheduler-loader.ts": ["mkdirSync"],
  },
  "Reads a few bytes, often enough for the kernel to keep them cached": {
    "packages/features/kubernetes/src/driver/device-sockets.ts": ["readFileSync", "readdirSync"],
    "peer/src/machine/time-zone.ts": ["readlinkSync"],
  },
  "A blocking helper, whose callers are checked": {
    "packages/core/runtime/src/files.ts": ["makeDirectory", "mkdirSync"],
    "packages/core/runtime/src/limited-read.ts": ["openSync", "readSync"],
  },
};
