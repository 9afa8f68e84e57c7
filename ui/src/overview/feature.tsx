import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const OverviewPage = lazyPage(async () => (await import("./overview-page.tsx")).OverviewPage);

export const feature: UiFeature = {
  page: {
    title: "Overview",
    manual: "guides/web-ui",
    area: "mesh",
    order: 0,
    needs: [
      { verb: "list", resource: "nodes" },
      { verb: "list", resource: "clusters" },
      { verb: "list", resource: "operations" },
      { verb: "list", resource: "jobs" },
      { verb: "list", resource: "apps" },
    ],
    routes: [{ path: "overview", render: () => <OverviewPage /> }],
  },
};
