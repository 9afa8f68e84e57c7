import {
  backgroundService,
  Reconciler,
  type ReconcilerComponents,
  type Service,
} from "@pi-controller/runtime";

export interface FormerMemberComponents extends ReconcilerComponents {
  readonly cleanups: readonly (() => Promise<void>)[];
}

/** Each attempt may start the root helper. */
const RETRY = { initialMs: 2_000, maximumMs: 10_000, jitterFraction: 0.2 } as const;

/** Removes what features had set up on a machine that no longer belongs to a mesh. Retries until all of it is gone. */
export function formerMember(components: FormerMemberComponents): Service {
  async function cleanUp(): Promise<void> {
    const results = await Promise.allSettled(components.cleanups.map((cleanup) => cleanup()));
    const failure = results.find((result) => result.status === "rejected");
    if (failure !== undefined) throw failure.reason;
  }
  return backgroundService("cleanup after the former mesh", (subscriptions) => {
    const reconciler = new Reconciler(components, {
      pass: cleanUp,
      failureMessage: "Could not remove what the former mesh set up on this machine; retrying",
      retry: RETRY,
    });
    subscriptions.add(() => reconciler.stop());
    reconciler.trigger();
  });
}
