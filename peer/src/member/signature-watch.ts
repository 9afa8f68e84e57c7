import type { MeshContext } from "@pi-controller/feature";
import { Reconciler, type Service, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import { HOUR_MS } from "@pi-controller/schema";
import type { TrustView } from "@pi-controller/trust";
import type { SignatureReviewComponents } from "./signature-review.ts";

/** Lets the statements and records of one change arrive together. */
const SETTLE_MS = 10_000;

export type SignatureWatchComponents = SignatureReviewComponents &
  Pick<MeshContext, "caughtUp" | "clock" | "random">;

/** Reviews the signed records after the start, every hour, and after a change that can end signatures. Start it after all features. */
export function signatureWatch(components: SignatureWatchComponents): Service {
  const { caughtUp, clock, trust } = components;
  const subscriptions = new Subscriptions();
  let isComplete = false;
  const reviews = new Reconciler(components, {
    pass: async () => (await import("./signature-review.ts")).reviewSignatures(components, { isComplete }),
    failureMessage: "Could not review the signed records",
    retry: false,
  });
  const turn = new SingleTimer(clock, () => reviews.trigger());
  const reviewSoon = (): void => turn.ensure(SETTLE_MS);

  function watch(): void {
    if (reviews.isStopped) return;
    let signers = signersOf(trust.view);
    const hourly = new SingleTimer(clock, () => {
      // By now a node that had lost its documents has them again.
      isComplete = true;
      hourly.set(HOUR_MS);
      reviewSoon();
    });
    const unobserve = trust.observe((view) => {
      const before = signers;
      signers = signersOf(view);
      if (signers !== before) reviewSoon();
    });
    subscriptions.add(turn, hourly, unobserve);
    hourly.set(HOUR_MS);
    reviewSoon();
  }

  return {
    name: "signature watch",
    start: async () => void caughtUp.then(watch),
    async stop() {
      reviews.stop();
      subscriptions.end();
      await reviews.settled();
    },
  };
}

/** Changes with the statements that signatures depend on. A review verifies every record, so others must not cause one. */
function signersOf(view: TrustView): string {
  const { apiTokens, clientCertificates, credentials, oidcProviders, revocations, roles, users } = view;
  return [apiTokens, clientCertificates, credentials, oidcProviders, revocations, roles, users]
    .map((statements) => [...statements.values()].map(({ version }) => version).join())
    .join(";");
}
