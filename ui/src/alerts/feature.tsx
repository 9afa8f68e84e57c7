import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const AlertsPage = lazyPage(async () => (await import("./alerts-page.tsx")).AlertsPage);

export const feature: UiFeature = {
  page: {
    title: "Alerts",
    manual: "guides/alerts",
    area: "mesh",
    isAdministration: true,
    order: 55,
    needs: { verb: "list", resource: "alerts" },
    routes: [{ path: "alerts", render: () => <AlertsPage /> }],
  },
};
