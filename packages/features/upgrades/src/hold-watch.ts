import type { Logger, Service } from "@pi-controller/runtime";

export interface HoldWatchComponents {
  readonly logger: Logger;
  /** Reports changes of the machine's package database. @returns a function that stops watching */
  readonly watchPackages: (onChange: () => void) => () => void;
}

/** Calls `publish` after each change of the package database, so that lists and plans show the current holds. */
export function holdWatch(
  { logger, watchPackages }: HoldWatchComponents,
  publish: () => Promise<unknown>,
): Service {
  let stopWatching: (() => void) | undefined;
  let latest: Promise<unknown> = Promise.resolve();
  let isQueued = false;
  // dpkg writes many times during an installation: one call runs, and at most one waits.
  const onChange = () => {
    if (isQueued) return;
    isQueued = true;
    latest = latest
      .then(() => {
        isQueued = false;
        return publish();
      })
      .catch((error: unknown) => logger.warn({ error }, "Could not publish this node's held packages"));
  };
  return {
    name: "held packages",
    async start() {
      try {
        stopWatching = watchPackages(onChange);
      } catch (error) {
        // For example on a system without dpkg.
        logger.debug({ error }, "Could not watch the package database");
      }
    },
    async stop() {
      stopWatching?.();
      await latest;
    },
  };
}
