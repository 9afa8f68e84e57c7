import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";
import { NodesDownBanner } from "./down-nodes-notice.tsx";

const NodesPage = lazyPage(async () => (await import("./nodes-page.tsx")).NodesPage);
const NodePage = lazyPage(async () => (await import("../node/node-page.tsx")).NodePage);
const NodeFacts = lazyPage(async () => (await import("../node/node-facts.tsx")).NodeFacts);
const ReplacementsPage = lazyPage(
  async () => (await import("../replacement/replacements-page.tsx")).ReplacementsPage,
);

export const feature: UiFeature = {
  page: {
    title: "Nodes",
    manual: "guides/mesh",
    area: "mesh",
    order: 10,
    needs: { verb: "list", resource: "nodes" },
    routes: [
      { path: "nodes", render: () => <NodesPage /> },
      // The key discards one node's state when another node's page is opened.
      { path: "nodes/:id", title: "Node", render: (id) => <NodePage key={id} id={id} /> },
      { path: "replacements", title: "Replace a node", render: () => <ReplacementsPage /> },
    ],
  },
  banners: [{ order: 30, component: NodesDownBanner }],
  nodePanels: [{ order: 70, component: NodeFacts }],
};
