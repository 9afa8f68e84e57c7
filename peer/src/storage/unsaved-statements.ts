import { isDeepStrictEqual } from "node:util";
import { afterLoading, type StateList, stateList } from "@pi-controller/feature/state";
import { Reconciler, type ReconcilerComponents, type Service, Subscriptions } from "@pi-controller/runtime";
import { type Envelope, envelopeSchema, type Trust } from "@pi-controller/trust";

export const unsavedStatementsFormat = stateList(envelopeSchema);

/** Each retry goes through all statements. */
const RETRY = { initialMs: 1_000, maximumMs: 30_000, jitterFraction: 0.2 };

export interface UnsavedStatementsComponents extends ReconcilerComponents {
  readonly trust: Pick<Trust, "merge" | "observe" | "unsavedEnvelopes">;
  readonly file: StateList<Envelope>;
}

/** Carries the statements that the trust database has refused, such as revocations, over a restart. Start it before the network. */
export function unsavedStatements(components: UnsavedStatementsComponents): Service {
  const { file, trust } = components;
  const subscriptions = new Subscriptions();
  async function note(): Promise<void> {
    const unsaved = trust.unsavedEnvelopes();
    if (!isDeepStrictEqual(unsaved, file.all())) await file.replace(unsaved);
  }
  const reconciler: Reconciler = new Reconciler(components, {
    async pass() {
      if (file.all().length > 0) await trust.merge([]);
      await note();
      if (file.all().length > 0) reconciler.retryLater();
    },
    failureMessage: "Failed to keep the statements that could not be saved",
    retry: RETRY,
  });
  return afterLoading([file], {
    name: "unsaved statements",
    async start() {
      await trust.merge(file.all());
      subscriptions.add(trust.observe(() => reconciler.trigger()));
      reconciler.trigger();
    },
    async stop() {
      subscriptions.end();
      reconciler.stop();
      await reconciler.settled();
      await note();
    },
  });
}
