import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const MeshPage = lazyPage(async () => (await import("./mesh-page.tsx")).MeshPage);

export const feature: UiFeature = {
  page: {
    title: "Mesh settings",
    manual: "concepts/mesh",
    area: "mesh",
    isAdministration: true,
    order: 75,
    needs: { verb: "get", resource: "mesh" },
    routes: [{ path: "mesh", render: () => <MeshPage /> }],
  },
};
