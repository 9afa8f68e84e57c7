import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const FirewallPanel = lazyPage(async () => (await import("./firewall-panel.tsx")).FirewallPanel);

export const feature: UiFeature = {
  nodePanels: [
    {
      order: 80,
      when: ({ may, node }) => node.kind === "peer" && may("list", "firewall"),
      component: FirewallPanel,
    },
  ],
  meshPanels: [{ order: 30, when: ({ may }) => may("list", "firewall"), component: () => <FirewallPanel /> }],
};
