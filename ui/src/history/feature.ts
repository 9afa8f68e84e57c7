import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const FormerDevicesPanel = lazyPage(
  async () => (await import("./former-devices-panel.tsx")).FormerDevicesPanel,
  null,
);

export const feature: UiFeature = {
  nodePanels: [
    {
      order: 90,
      when: ({ may, node }) =>
        node.kind === "peer" && node.membership.state === "alive" && may("list", "devices"),
      component: FormerDevicesPanel,
    },
  ],
};
