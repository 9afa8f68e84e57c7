import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const InstallationPanel = lazyPage(async () => (await import("./installation-panel.tsx")).InstallationPanel);

export const feature: UiFeature = {
  nodePanels: [{ order: 10, when: ({ node }) => node.kind === "manual", component: InstallationPanel }],
};
