import { StepFailure } from "@pi-controller/operations";
import { snapshotName } from "../change-clusters.ts";
import type { ClusterDirectory } from "../cluster-directory.ts";
import type { StepComponents } from "../steps/run-k3s.ts";
import { urlOf } from "../views/api-urls.ts";
import { hasQuorum } from "./probe-api.ts";

export interface RejoinComponents extends StepComponents {
  readonly directory: ClusterDirectory;
}

/** Longer than the election that the removal of a leader causes. */
const PROBE_WITHIN_MS = 15_000;

/**
 * Makes this server, which etcd has removed, join as a new member at its next start.
 *
 * @throws StepFailure if no other server has a quorum; nothing is changed then
 */
export async function prepareRejoin(
  components: RejoinComponents,
  probe: typeof hasQuorum = hasQuorum,
): Promise<void> {
  const { clock, directory, host, k3s, own } = components;
  const record = own.get();
  const cluster = record && directory.clusterOf(record.node);
  if (record === undefined || cluster === undefined) return;
  for (const { address, node } of directory.serversOf(cluster).map((server) => server.record)) {
    if (address === null || node === record.node) continue;
    if (!(await probe(components, record, { address, withinMs: PROBE_WITHIN_MS }))) continue;
    await host.stopK3s();
    const joining = { url: urlOf(address), token: await host.serverToken() };
    // In this order, because a server with neither data nor a URL to join starts an empty cluster (k3s-io/k3s issue 13623).
    await k3s.configure(record.cluster, { settings: cluster, joining, clusterInit: false });
    return host.discardEtcd(snapshotName(clock, "before-recovery"));
  }
  throw new StepFailure("This server has left etcd, and no other server can take it back", {
    advice: `Run pictl clusters recover ${cluster.id}.`,
  });
}
