import { backgroundService, Reconciler, type Service } from "@pi-controller/runtime";
import { type MovesComponents, SERIES_METHOD } from "./ports.ts";

const transfer = () => import("./transfer.ts");

/** Fetches the history of devices that were moved here or renamed, as soon as their former node answers. */
export function movedHistory(components: MovesComponents): Service {
  const { devices, formerPlaces, membership, network } = components;
  return backgroundService("history of moved devices", (subscriptions) => {
    const fetching = new Reconciler(components, {
      pass: async () => formerPlaces && (await transfer()).fetchAll(components, formerPlaces),
      failureMessage: "Could not fetch the history of a moved device; retrying",
      retry: { initialMs: 5_000, maximumMs: 600_000, jitterFraction: 0.2 },
    });
    const fetchIfDue = (): void => {
      if ((formerPlaces?.list().length ?? 0) > 0) fetching.trigger();
    };
    subscriptions.add(
      () => fetching.stop(),
      devices.observe(fetchIfDue),
      membership.observe(fetchIfDue),
      network.handle(SERIES_METHOD, async ({ payload }) =>
        (await transfer()).answerSeries(components, payload),
      ),
    );
    fetchIfDue();
  });
}
