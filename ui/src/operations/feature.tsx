import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const OperationsPage = lazyPage(async () => (await import("./operations-page.tsx")).OperationsPage);
const render = (id: string) => <OperationsPage key={id} id={id} />;

export const feature: UiFeature = {
  page: {
    title: "Operations",
    manual: "guides/web-ui#operations",
    area: "mesh",
    order: 20,
    needs: { verb: "list", resource: "operations" },
    routes: [
      { path: "operations", render },
      { path: "operations/:id", render },
    ],
  },
};
