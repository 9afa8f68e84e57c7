import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const TerminalPanel = lazyPage(async () => (await import("./terminal-panel.tsx")).TerminalPanel);

export const feature: UiFeature = {
  nodePanels: [
    {
      order: 65,
      when: ({ may, node }) => node.kind === "peer" && may("create", "terminals", node.id),
      component: TerminalPanel,
    },
  ],
};
