import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const AddressPanel = lazyPage(async () => (await import("./address-panel.tsx")).AddressPanel);

export const feature: UiFeature = {
  meshPanels: [{ order: 20, component: AddressPanel }],
};
