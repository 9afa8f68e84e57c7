import { backgroundService, Reconciler, type Service, SingleTimer } from "@pi-controller/runtime";
import { HOUR_MS, type NodeId } from "@pi-controller/schema";
import { DAYS_CHANGED_METHOD, type MovesComponents, REPLICA_METHOD, SERIES_METHOD } from "./ports.ts";

const replicas = () => import("./replicas.ts");
const transfer = () => import("./transfer.ts");

/** A restore changes the days of one device after another. */
const GATHER_CHANGES_MS = 5_000;

/** Call it after a change of past days, such as a correction. */
export function refreshReplica(components: MovesComponents): void {
  if (components.membership.all().length > 1)
    void replicas().then((module) => module.announceChangedDays(components));
}

/** Fetches the history of devices that were moved here or renamed, as soon as their former node answers. */
export function movedHistory(components: MovesComponents): Service {
  const { devices, formerPlaces, membership, network } = components;
  return backgroundService("history of moved devices", (subscriptions) => {
    const filled = new Set<string>();
    const fetching = new Reconciler(components, {
      pass: async () => formerPlaces && (await transfer()).fetchAll(components, formerPlaces, filled),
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

/** Keeps the daily values of another node and its devices. It has a timer only while there is such a node, or a replica. */
export function historyReplicas(components: MovesComponents): Service {
  const { clock, membership, network, state } = components;
  return backgroundService("replicas of history", (subscriptions) => {
    const outdated = new Set<NodeId>();
    const updating = new Reconciler(components, {
      async pass() {
        const nodes = [...outdated];
        outdated.clear();
        await (await replicas()).updateReplicas(components, nodes);
      },
      failureMessage: "Could not copy the daily values of another node",
      logLevel: "info",
      retry: false,
    });
    const timer = new SingleTimer(clock, () => {
      updating.trigger();
      schedule();
    });
    const isNeeded = () => membership.all().length > 1 || state.exists("replicas");
    const schedule = (): void => {
      if (!timer.isSet && isNeeded()) timer.set(HOUR_MS);
    };
    subscriptions.add(
      () => timer.cancel(),
      () => updating.stop(),
      membership.observe(schedule),
      network.handle(DAYS_CHANGED_METHOD, async ({ from }) => {
        if (outdated.size === 0) timer.set(GATHER_CHANGES_MS);
        outdated.add(from);
        return new Uint8Array();
      }),
      network.handle(REPLICA_METHOD, async ({ payload }) =>
        (await replicas()).answerReplica(components, payload),
      ),
    );
    schedule();
  });
}
