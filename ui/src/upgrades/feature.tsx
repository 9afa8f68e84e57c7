import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const UpdatesPage = lazyPage(async () => (await import("./updates-page.tsx")).UpdatesPage);

export const feature: UiFeature = {
  page: {
    title: "Updates",
    manual: "guides/updates",
    area: "mesh",
    isAdministration: true,
    order: 50,
    needs: { verb: "list", resource: "upgrades" },
    routes: [{ path: "updates", render: () => <UpdatesPage /> }],
  },
};
