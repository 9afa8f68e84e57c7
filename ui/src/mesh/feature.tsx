import type { UiFeature } from "../features/define-feature.ts";
import { MeshPage } from "./mesh-page.tsx";

export const feature: UiFeature = {
  page: {
    title: "Mesh",
    manual: "concepts/mesh",
    group: "nodes",
    order: 50,
    needs: { verb: "get", resource: "mesh" },
    routes: [{ path: "mesh", render: () => <MeshPage /> }],
  },
};
