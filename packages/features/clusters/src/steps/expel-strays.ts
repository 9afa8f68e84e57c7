import { type StepContext, StepFailure } from "@pi-controller/operations";
import type { ClusterKey } from "../records.ts";
import type { UpkeepComponents } from "../upkeep/components.ts";
import { expelStrays, type StrayNode } from "../upkeep/stray-nodes.ts";
import type { StepComponents } from "./run-k3s.ts";
import { withKubeRetries } from "./waiting.ts";

export type LockOutComponents = StepComponents & UpkeepComponents;

const WITHIN_MS = 120_000;

/**
 * Removes stray nodes as part of a step on a server.
 *
 * @returns the other stray nodes
 * @throws StepFailure if one of the chosen nodes stays
 */
export async function expelOrFail(
  components: LockOutComponents,
  key: ClusterKey,
  shouldGo: (stray: StrayNode) => boolean,
  context: StepContext,
): Promise<readonly StrayNode[]> {
  const { directory, host, k3s } = components;
  const cluster = directory.get(k3s.recordOf(key).cluster.id);
  const left = await withKubeRetries(host, context, (kube) =>
    expelStrays(components, kube, { cluster, shouldGo, signal: context.signal, withinMs: WITHIN_MS }),
  );
  const stuck = left.find(shouldGo);
  if (stuck === undefined) {
    // The next upkeep may be two minutes away.
    if (left.length === 0) components.reportDrift("members", []);
    return left;
  }
  const { name } = stuck.node.metadata;
  throw new StepFailure(
    stuck.isNeededForQuorum
      ? `etcd would lose its majority without ${name}`
      : `Kubernetes has not removed ${name}`,
    { advice: "Make sure that all other servers are up and ready, then try again." },
  );
}
