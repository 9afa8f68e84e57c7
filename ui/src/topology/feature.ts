import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const TopologyPanel = lazyPage(async () => (await import("./topology-panel.tsx")).TopologyPanel);

export const feature: UiFeature = {
  meshPanels: [
    { order: 0, when: ({ may }) => may("get", "topology") && may("list", "nodes"), component: TopologyPanel },
  ],
};
