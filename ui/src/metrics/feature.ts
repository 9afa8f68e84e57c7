import type { NodeProperties, Rights, UiFeature } from "../features/define-feature.ts";
import { DiskWearPanel } from "./disk-wear-panel.tsx";
import { MetricsPanel } from "./metrics-panel.tsx";

const hasMetrics = ({ may, node }: Rights & NodeProperties) =>
  node.kind === "peer" && may("get", "metrics", node.id);

export const feature: UiFeature = {
  nodePanels: [
    { order: 10, when: hasMetrics, component: MetricsPanel },
    { order: 30, when: hasMetrics, component: DiskWearPanel },
  ],
};
