import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const AlertsPage = lazyPage(async () => (await import("./alerts-page.tsx")).AlertsPage);
const AlertsAttention = lazyPage(async () => (await import("./alerts-attention.tsx")).AlertsAttention, null);

export const feature: UiFeature = {
  page: {
    title: "Alerts",
    manual: "guides/alerts",
    group: "automation",
    order: 20,
    needs: { verb: "list", resource: "alerts" },
    routes: [{ path: "alerts", render: () => <AlertsPage /> }],
  },
  attention: [{ order: 40, when: ({ may }) => may("list", "alerts"), component: AlertsAttention }],
};
