import type { UiFeature } from "../features/define-feature.ts";
import { UpgradesPanel } from "./upgrades-panel.tsx";

export const feature: UiFeature = {
  meshPanels: [{ order: 10, when: ({ may }) => may("list", "upgrades"), component: UpgradesPanel }],
};
