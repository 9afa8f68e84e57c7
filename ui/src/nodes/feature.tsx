import type { UiFeature } from "../features/define-feature.ts";
import { NodeFacts } from "../node/node-facts.tsx";
import { NodePage } from "../node/node-page.tsx";
import { NodesPage } from "./nodes-page.tsx";

export const feature: UiFeature = {
  page: {
    title: "Nodes",
    group: "nodes",
    order: 10,
    needs: { verb: "list", resource: "nodes" },
    routes: [
      { path: "", render: () => <NodesPage /> },
      { path: "nodes", render: () => <NodesPage /> },
      // The key discards one node's state when another node's page is opened.
      { path: "nodes/:id", title: "Node", render: (id) => <NodePage key={id} id={id} /> },
    ],
  },
  nodePanels: [{ order: 70, component: NodeFacts }],
};
