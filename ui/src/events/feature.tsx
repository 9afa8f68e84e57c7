import "./events.css";
import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const NodeEventsPanel = lazyPage(async () => (await import("./node-events-panel.tsx")).NodeEventsPanel);
const EventsPage = lazyPage(async () => (await import("./events-page.tsx")).EventsPage);

export const feature: UiFeature = {
  page: {
    title: "Events",
    manual: "reference/events",
    area: "mesh",
    isAdministration: true,
    order: 30,
    needs: { verb: "list", resource: "events" },
    routes: [{ path: "events", render: () => <EventsPage /> }],
  },
  nodePanels: [{ order: 90, when: ({ may }) => may("list", "events"), component: NodeEventsPanel }],
};
