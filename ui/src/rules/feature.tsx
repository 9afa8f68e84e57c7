import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const RulesPage = lazyPage(async () => (await import("./rules-page.tsx")).RulesPage);

export const feature: UiFeature = {
  page: {
    title: "Rules",
    manual: "guides/rules",
    area: "home",
    feature: "rules",
    order: 20,
    needs: { verb: "list", resource: "rules" },
    routes: [{ path: "rules", render: () => <RulesPage /> }],
  },
};
