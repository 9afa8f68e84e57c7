import "./events.css";
import type { UiFeature } from "../features/define-feature.ts";
import { EventsPage } from "./events-page.tsx";
import { NodeEventsPanel } from "./node-events-panel.tsx";

export const feature: UiFeature = {
  page: {
    title: "Events",
    manual: "reference/events",
    group: "admin",
    order: 40,
    needs: { verb: "list", resource: "events" },
    routes: [{ path: "events", render: () => <EventsPage /> }],
  },
  nodePanels: [{ order: 90, when: ({ may }) => may("list", "events"), component: NodeEventsPanel }],
};
