import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const TimeZonePanel = lazyPage(async () => (await import("./time-zone-panel.tsx")).TimeZonePanel, null);

export const feature: UiFeature = {
  meshPanels: [{ order: 15, component: TimeZonePanel }],
};
