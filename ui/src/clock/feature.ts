import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const ClockBanner = lazyPage(async () => (await import("./clock-banner.tsx")).ClockBanner, null);

export const feature: UiFeature = {
  banners: [{ order: 27, component: ClockBanner }],
};
