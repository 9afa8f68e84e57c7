import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const ApiPage = lazyPage(async () => (await import("./api-page.tsx")).ApiPage);

export const feature: UiFeature = {
  page: {
    title: "API",
    manual: "reference/api",
    area: "programs",
    order: 50,
    needs: { verb: "list", resource: "nodes" },
    // The path `api` belongs to the API itself.
    routes: [{ path: "api-access", render: () => <ApiPage /> }],
  },
};
