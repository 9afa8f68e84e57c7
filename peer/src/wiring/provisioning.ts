import { createHash } from "node:crypto";
import { addClusterNodes, listClusters, removeClusterNode } from "@pi-controller/clusters/contract";
import type { CallContext } from "@pi-controller/procedures";
import type {
  ClustersPort,
  InstallationPage,
  MachinesPort,
  MeshPort,
  ProvisioningPorts,
} from "@pi-controller/provisioning";
import { hostOf } from "@pi-controller/roster";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { CertificateFacts } from "@pi-controller/trust";
import type { Member } from "../member/feature-context.ts";
import { actingUser } from "../member/security.ts";
import { allNodes } from "./all-nodes.ts";

/** Connects provisioning with the roster, enrolment and clusters. */
export function provisioningPorts(member: Member): ProvisioningPorts {
  return {
    machines: machinesOf(member),
    mesh: meshOf(member),
    clusters: clustersOf(member),
    page: () => installationPage(member.apiUrls(), member.security.certificates.served().leaf),
  };
}

function clustersOf({ procedures }: Member): ClustersPort {
  const clusterOf = async (node: NodeId, context: CallContext) =>
    (await procedures.call(listClusters, {}, context)).items.find(({ nodes }) =>
      nodes.some((member) => member.node === node),
    )?.id;
  return {
    add: async (id, node, context) =>
      (await procedures.call(addClusterNodes, { id, nodes: [{ node }] }, context)).operation,
    async remove(node, context) {
      const id = await clusterOf(node, context);
      if (id === undefined) throw new MeshError("FAILED_PRECONDITION", "This node is not in a cluster");
      return (await procedures.call(removeClusterNode, { id, node }, context)).operation;
    },
    isInCluster: async (node, context) => (await clusterOf(node, context)) !== undefined,
  };
}

function machinesOf({ network, nodes, security }: Member): MachinesPort {
  return {
    self: network.self,
    get(id) {
      const { name, kind, address, addresses } = nodes.get(id).value;
      const known = kind === "manual" ? address : addresses[0];
      return { id, name, kind, address: known === undefined ? undefined : hostOf(known) };
    },
    isKnown({ address, macAddress }) {
      const isThere = (addresses: readonly string[]) => addresses.map(hostOf).includes(address);
      return (
        allNodes(nodes).some(
          (node) =>
            node.macAddress === macAddress ||
            isThere([...node.addresses, ...(node.address === undefined ? [] : [node.address])]),
        ) ||
        security.enrolment
          .pending()
          .some(
            ({ addresses, macAddresses }) =>
              macAddresses?.includes(macAddress) === true || isThere(addresses),
          )
      );
    },
    merge: (registered, member, correlationId) => nodes.merge(registered, member, { correlationId }),
  };
}

function meshOf({ security, trust }: Member): MeshPort {
  return {
    async createJoinToken(label, password, asker) {
      const request = { label: label.slice(0, 100), expiresInHours: 1, uses: 1, password };
      return security.enrolment.createJoinToken(request, actingUser(asker));
    },
    isGoodToken: (token) => security.enrolment.isGoodJoinToken(token),
    joinedWith: (token) =>
      [...trust.view.members.values()].find(({ admittedBy }) => admittedBy.token === token)?.node,
    lookFor: async (address) => void (await security.enrolment.lookUp({ address })),
    revoke: (node, password, asker) =>
      security.enrolment.revoke(
        node,
        { password, reason: "Pi-Controller was removed from it" },
        actingUser(asker),
      ),
  };
}

/**
 * Pure: what a new machine needs to be sure of this node before it knows the mesh.
 *
 * @param urls of this node, by its addresses
 * @throws MeshError FAILED_PRECONDITION when it has none
 */
export function installationPage(
  urls: readonly string[],
  { parsed }: Pick<CertificateFacts, "parsed">,
): InstallationPage {
  // Plain HTTP is for this machine alone.
  const others = urls.filter((each) => each.startsWith("https:"));
  // Each machine has IPv4, and its addresses are the shorter ones.
  const url = others.find((each) => !each.includes("[")) ?? others[0];
  if (url === undefined) {
    throw new MeshError("FAILED_PRECONDITION", "No other machine can reach this node: use another one");
  }
  const key = parsed.publicKey.export({ type: "spki", format: "der" });
  return { url, publicKey: `sha256//${createHash("sha256").update(key).digest("base64")}` };
}
