import { lazyPage } from "../components/pages.tsx";
import { mayWithPins } from "../context.ts";
import type { UiFeature } from "../features/define-feature.ts";
import { type PinsSection, pinsPath } from "./paths.ts";
import { LostReservationsBanner, TabLeasesProvider } from "./tab-leases-parts.tsx";

const NodePinsPanel = lazyPage(async () => (await import("./node-pins-panel.tsx")).NodePinsPanel);
const PinsPage = lazyPage(async () => (await import("./pins-page.tsx")).PinsPage);

const tab = (section: PinsSection) => ({
  path: pinsPath(section),
  render: () => <PinsPage section={section} />,
});

export const feature: UiFeature = {
  page: {
    title: "Pins",
    manual: "guides/pins",
    area: "pins",
    order: 10,
    needs: { verb: "list", resource: "gpio", namespace: { any: true } },
    routes: [tab("pins"), tab("reservations"), tab("limits")],
  },
  nodePanels: [
    {
      order: 20,
      when: ({ node, rules }) => node.kind === "peer" && mayWithPins(rules, "list"),
      component: NodePinsPanel,
    },
  ],
  banners: [{ order: 20, component: LostReservationsBanner }],
  Provider: TabLeasesProvider,
};
