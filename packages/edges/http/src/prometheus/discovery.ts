// Prometheus' HTTP service discovery (prometheus.io, "Writing HTTP service discovery").
import { isLoopback } from "@pi-controller/runtime";
import { apiUrlsNear, type NodeView } from "@pi-controller/schema";
import { addressFilter, privateNetworks } from "@pi-controller/trust";
import { nodeLabels } from "./members.ts";

export interface TargetGroup {
  readonly targets: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
}

const isPrivate = addressFilter(privateNetworks);

/**
 * One target for each member, whether it is up or not. Every node gives the same answer, so that Prometheus merges the lists
 * of several.
 *
 * @param hostName the host through which Prometheus reached this node, as in `URL.hostname`
 */
export function targetGroups(members: readonly NodeView[], hostName: string): TargetGroup[] {
  const names = nodeLabels(members);
  return members.flatMap((member) => {
    const url = bestUrl(member, hostName);
    if (url === undefined) return [];
    const name = names.get(member.id) ?? member.id;
    const ownLabels = Object.entries(member.labels).map(([key, value]): [string, string] => [
      `__meta_picontroller_label_${key.replaceAll(/\W/g, "_")}`,
      value,
    ]);
    return {
      targets: [url.host],
      labels: {
        instance: name,
        __scheme__: url.protocol.slice(0, -1),
        // Prometheus keeps the last list of a node that is down. This makes an outdated target fail instead of doubling series.
        __param_node: name,
        __meta_picontroller_node_id: member.id,
        ...Object.fromEntries(ownLabels),
      },
    };
  });
}

function bestUrl(member: NodeView, hostName: string): URL | undefined {
  // Prometheus sends its token to the target, so that needs TLS, unless the whole mesh is on one machine.
  const usable = apiUrlsNear(hostName, member)
    .flatMap((text) => URL.parse(text) ?? [])
    .filter((url) => (isLocal(url.hostname) ? isLocal(hostName) : url.protocol === "https:"));
  // The mesh's root cannot vouch for public addresses.
  return usable.find(({ hostname }) => isPrivate(addressOf(hostname))) ?? usable[0];
}

function isLocal(hostName: string): boolean {
  return hostName === "localhost" || isLoopback(addressOf(hostName));
}

function addressOf(hostName: string): string {
  return hostName.replace(/^\[(.*)\]$/, "$1");
}
