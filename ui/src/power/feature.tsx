import type { NodeView } from "@pi-controller/schema";
import { lazyPage } from "../components/pages.tsx";
import type { NodeStatus, UiFeature } from "../features/define-feature.ts";

const PowerPage = lazyPage(async () => (await import("./power-page.tsx")).PowerPage);

export const feature: UiFeature = {
  page: {
    title: "Power",
    manual: "guides/power",
    area: "mesh",
    isAdministration: true,
    order: 65,
    needs: { verb: "list", resource: "power" },
    routes: [{ path: "power", render: () => <PowerPage /> }],
  },
  useNodeStatus: ({ activity }: NodeView): NodeStatus | null =>
    activity === undefined ? null : { label: `${activity}…`, look: "suspect", description: `is ${activity}` },
};
