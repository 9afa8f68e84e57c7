import { lazyPage } from "../components/pages.tsx";
import type { NodeProperties, Rights, UiFeature } from "../features/define-feature.ts";

const DiskWearPanel = lazyPage(async () => (await import("./disk-wear-panel.tsx")).DiskWearPanel);
const MetricsPanel = lazyPage(async () => (await import("./metrics-panel.tsx")).MetricsPanel);

const hasMetrics = ({ may, node }: Rights & NodeProperties) =>
  node.kind === "peer" && may("get", "metrics", node.id);

export const feature: UiFeature = {
  nodePanels: [
    { order: 10, when: hasMetrics, component: MetricsPanel },
    { order: 30, when: hasMetrics, component: DiskWearPanel },
  ],
};
