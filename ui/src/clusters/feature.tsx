import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const ClustersPage = lazyPage(async () => (await import("./clusters-page.tsx")).ClustersPage);
const ClusterPage = lazyPage(async () => (await import("./cluster-page.tsx")).ClusterPage);
const CreateClusterPage = lazyPage(async () => (await import("./create-cluster-page.tsx")).CreateClusterPage);
const NodeClusterPanel = lazyPage(async () => (await import("./node-cluster-panel.tsx")).NodeClusterPanel);

export const feature: UiFeature = {
  page: {
    title: "Clusters",
    manual: "guides/clusters",
    area: "clusters",
    order: 10,
    needs: { verb: "list", resource: "clusters" },
    routes: [
      { path: "clusters", render: () => <ClustersPage /> },
      { path: "clusters/:id", title: "Cluster", render: (id) => <ClusterPage key={id} id={id} /> },
      { path: "new-cluster", title: "Create cluster", render: () => <CreateClusterPage /> },
    ],
  },
  nodePanels: [
    {
      order: 60,
      when: ({ may, node }) => node.kind === "peer" && may("list", "clusters"),
      component: NodeClusterPanel,
    },
  ],
};
