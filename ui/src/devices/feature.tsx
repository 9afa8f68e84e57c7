import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";
import { DevicesPage } from "./devices-page.tsx";
import { DEVICES_PATH } from "./paths.ts";
import { maySeeDevices, WATCHING } from "./rights.ts";

const DevicePage = lazyPage(async () => (await import("./page/device-page.tsx")).DevicePage);
const NodeDevicesPanel = lazyPage(
  async () => (await import("./node-devices-panel.tsx")).NodeDevicesPanel,
  null,
);

export const feature: UiFeature = {
  page: {
    title: "Devices",
    manual: "guides/devices",
    area: "home",
    feature: "devices",
    order: 10,
    needs: WATCHING,
    routes: [
      { path: DEVICES_PATH, render: () => <DevicesPage /> },
      { path: `${DEVICES_PATH}/:id`, render: (name) => <DevicePage key={name} name={name} /> },
    ],
  },
  nodePanels: [
    {
      order: 15,
      when: (context) => context.node.kind === "peer" && maySeeDevices(context),
      component: NodeDevicesPanel,
    },
  ],
};
