import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const ClockBanner = lazyPage(async () => (await import("./clock-banner.tsx")).ClockBanner, null);
const ClockPanel = lazyPage(async () => (await import("./clock-panel.tsx")).ClockPanel, null);

export const feature: UiFeature = {
  banners: [{ order: 27, component: ClockBanner }],
  meshPanels: [{ order: 14, component: ClockPanel }],
};
