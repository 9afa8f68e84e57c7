import { lazyPage, TitledPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const LocksSection = lazyPage(async () => (await import("./locks-section.tsx")).LocksSection);

export const feature: UiFeature = {
  page: {
    title: "Locks",
    manual: "guides/locks",
    area: "programs",
    order: 40,
    needs: { verb: "list", resource: "locks" },
    routes: [{ path: "locks", render: () => <TitledPage title="Locks" content={<LocksSection />} /> }],
  },
};
