import type { Documents } from "@pi-controller/document";
import { isLoopback } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { volumesCollection } from "../cluster-data/volume-messages.ts";
import { instanceReportsCollection } from "../records.ts";

/** Whether any of these nodes has a volume, whose backups use the transfer port. */
export function hasVolumes(documents: Pick<Documents, "node">, nodes: readonly NodeId[]): boolean {
  return nodes.some((node) => documents.node(node).collection(volumesCollection).all().length > 0);
}

/**
 * Tells the firewall about apps. It reads stored reports, so that no port closes while the peer restarts.
 *
 * @param transferPort open in any mesh with apps, since any node may become a keeper or a move's destination
 * @param hasApps also true for apps and volumes in clusters, whose backups use that port too
 */
export function firewallPorts(
  documents: Pick<Documents, "node" | "own">,
  transferPort: number,
  hasApps: () => boolean,
) {
  return {
    ownPorts(): { proxy: number[]; transfer: number | null } {
      const reports = documents.own.collection(instanceReportsCollection).all();
      const proxy = reports.flatMap(({ proxyPort, redirectPort }) => [proxyPort, redirectPort]);
      return {
        proxy: [...new Set(proxy.filter((port) => port !== null))].sort((one, other) => one - other),
        transfer: hasApps() ? transferPort : null,
      };
    },
    publishedPorts(node: NodeId): string[] {
      const reports = documents.node(node).collection(instanceReportsCollection).all();
      const ports = reports
        .flatMap(({ services }) => services.flatMap((service) => service.ports))
        .filter(({ address, published }) => published !== null && !isLoopback(address));
      return [...new Set(ports.map(({ protocol, published }) => `${published}/${protocol}`))];
    },
  };
}
