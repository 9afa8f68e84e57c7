import {
  backgroundService,
  type Clock,
  type Logger,
  type Service,
  SingleTimer,
} from "@pi-controller/runtime";

export interface FormerMemberComponents {
  readonly cleanups: readonly (() => Promise<void>)[];
  readonly clock: Clock;
  readonly logger: Logger;
}

const RETRY_MS = 10_000;

/** Removes what features had set up on a machine that no longer belongs to a mesh. Retries until all of it is gone. */
export function formerMember({ cleanups, clock, logger }: FormerMemberComponents): Service {
  return backgroundService("cleanup after the former mesh", (subscriptions) => {
    let isStopped = false;
    const timer = new SingleTimer(clock, () => void cleanUp());
    async function cleanUp(): Promise<void> {
      const results = await Promise.allSettled(cleanups.map((cleanup) => cleanup()));
      const failure = results.find((result) => result.status === "rejected");
      if (failure === undefined || isStopped) return;
      const error: unknown = failure.reason;
      logger.warn({ error }, "Could not remove what the former mesh set up on this machine; retrying");
      timer.set(RETRY_MS);
    }
    subscriptions.add(timer, () => {
      isStopped = true;
    });
    void cleanUp();
  });
}
