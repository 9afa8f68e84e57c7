import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const TimeZonePanel = lazyPage(async () => (await import("./time-zone-panel.tsx")).TimeZonePanel, null);
const TimeZoneAttention = lazyPage(
  async () => (await import("./time-zone-attention.tsx")).TimeZoneAttention,
  null,
);

export const feature: UiFeature = {
  meshPanels: [{ order: 15, component: TimeZonePanel }],
  attention: [{ order: 60, when: ({ may }) => may("update", "mesh"), component: TimeZoneAttention }],
};
