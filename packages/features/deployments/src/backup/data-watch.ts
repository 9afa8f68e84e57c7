import { Reconciler, type Service, Subscriptions } from "@pi-controller/runtime";
import type { DeploymentsComponents } from "../ports.ts";
import { hasVolumes } from "../registry/model.ts";
import type { Revision } from "../registry/revisions.ts";

/** Calls back while a deployment has volumes or objects in this node's cluster, so that backups are loaded only then. */
export function dataWatch(
  components: Pick<DeploymentsComponents, "clock" | "deployments" | "logger" | "ownNode" | "random">,
  onData: () => Promise<void>,
): Service {
  const { deployments, ownNode } = components;
  const hasDataHere = ({ plan, request }: Revision): boolean =>
    plan.units.some(
      ({ cluster, store }) =>
        cluster === ownNode.get()?.cluster.id && (store !== null || request.functions.some(hasVolumes)),
    );
  const passes = new Reconciler(components, {
    async pass() {
      if (deployments.all().some(({ revisions }) => revisions.some(hasDataHere))) await onData();
    },
    failureMessage: "Could not schedule the backups of deployments",
  });
  const subscriptions = new Subscriptions();
  return {
    name: "deployments with data",
    async start() {
      const trigger = (): void => passes.trigger();
      subscriptions.add(deployments.observe(trigger), ownNode.observe(trigger));
      trigger();
    },
    async stop() {
      subscriptions.end();
      passes.stop();
      await passes.settled();
    },
  };
}
