import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const TemplatesPage = lazyPage(async () => (await import("./templates-page.tsx")).TemplatesPage);

export const feature: UiFeature = {
  page: {
    title: "Node templates",
    manual: "guides/templates",
    area: "mesh",
    isAdministration: true,
    order: 70,
    needs: { verb: "list", resource: "node-templates" },
    routes: [{ path: "templates", render: () => <TemplatesPage /> }],
  },
};
