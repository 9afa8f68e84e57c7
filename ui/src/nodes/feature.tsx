import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";
import { NodesDownBanner } from "./down-nodes-notice.tsx";

const NodesPage = lazyPage(async () => (await import("./nodes-page.tsx")).NodesPage);
const NodePage = lazyPage(async () => (await import("../node/node-page.tsx")).NodePage);
const NodeFacts = lazyPage(async () => (await import("../node/node-facts.tsx")).NodeFacts);
const NodesSection = lazyPage(async () => (await import("./overview-section.tsx")).NodesSection, null);
const ReplacementsPage = lazyPage(
  async () => (await import("../replacement/replacements-page.tsx")).ReplacementsPage,
);

export const feature: UiFeature = {
  page: {
    title: "Nodes",
    manual: "guides/mesh",
    group: "nodes",
    order: 10,
    needs: { verb: "list", resource: "nodes" },
    routes: [
      { path: "nodes", render: () => <NodesPage /> },
      // The key discards one node's state when another node's page is opened.
      { path: "nodes/:id", title: "Node", render: (id) => <NodePage key={id} id={id} /> },
      { path: "replacements", title: "Replace a node", render: () => <ReplacementsPage /> },
    ],
  },
  overviewSections: [{ order: 50, when: ({ may }) => may("list", "nodes"), component: NodesSection }],
  banners: [{ order: 30, component: NodesDownBanner }],
  nodePanels: [{ order: 70, component: NodeFacts }],
};
