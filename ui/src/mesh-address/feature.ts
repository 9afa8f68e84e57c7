import type { UiFeature } from "../features/define-feature.ts";
import { AddressPanel } from "./address-panel.tsx";

export const feature: UiFeature = {
  meshPanels: [{ order: 20, component: AddressPanel }],
};
