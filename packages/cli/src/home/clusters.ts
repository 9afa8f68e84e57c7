// The clusters of a home file. It creates missing ones, but leaves upgrades, removals and deletions to commands, since they can lose data.
import { SLOW_CALL } from "@pi-controller/apps/cli";
import type { Caller } from "@pi-controller/cli-kit";
import {
  type ClusterView,
  clusterCreationSchema,
  createCluster,
  listClusters,
  updateCluster,
} from "@pi-controller/clusters/contract";
import * as z from "zod";
import { ifAllowed } from "../if-answered.ts";
import { finishOperation } from "./finish-operation.ts";
import type { Section } from "./section.ts";

const { id, dryRun: _dryRun, virtualAddress: _virtualAddress, ...settings } = clusterCreationSchema.shape;
const homeClusterSchema = z.strictObject({ name: id.describe("The cluster's name"), ...settings });
export type HomeCluster = z.infer<typeof homeClusterSchema>;

export const clusters: Section<HomeCluster> = {
  key: "clusters",
  noun: "cluster",
  schema: homeClusterSchema,
  load: async (mesh) => (await clustersOf(mesh)).map(settingsOf),
  // Somebody else has installed these, so a file could not make them again.
  managed: async (mesh) => (await clustersOf(mesh)).flatMap((each) => (each.adoption ? each.id : [])),
  satisfies: (stored, wanted) => stored.description === wanted.description,
  details: ({ description }, before) =>
    before === undefined ? [] : [`description: ${before.description} -> ${description}`],
  async save(mesh, { name, ...rest }, before, { terminal }) {
    if (before !== undefined) await mesh.call(updateCluster, { id: name, description: rest.description });
    else {
      const { operation } = await mesh.call(createCluster, { id: name, ...rest }, SLOW_CALL);
      await finishOperation(operation, mesh, terminal);
    }
  },
};

/** Leaves out those without nodes, such as the remains of a failed creation, which the next one replaces. */
async function clustersOf(mesh: Caller): Promise<ClusterView[]> {
  // A login may be limited to the other sections.
  const { items = [] } = (await ifAllowed(mesh.call(listClusters, {}))) ?? {};
  return items.filter(({ nodes }) => nodes.length > 0);
}

function settingsOf(cluster: ClusterView): HomeCluster {
  const { description, disable, network, template, version } = cluster;
  const members = cluster.nodes.toSorted((one, other) => one.name.localeCompare(other.name, "en"));
  return {
    name: cluster.id,
    description,
    version,
    nodes: members.map(({ node, role }) => ({ node, role })),
    ...(cluster.interface !== undefined && { interface: cluster.interface }),
    network,
    disable,
    ...(template && { template: template.name }),
  };
}
