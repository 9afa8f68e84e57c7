import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const LocationPanel = lazyPage(async () => (await import("./location-panel.tsx")).LocationPanel, null);

export const feature: UiFeature = { meshPanels: [{ order: 16, component: LocationPanel }] };
