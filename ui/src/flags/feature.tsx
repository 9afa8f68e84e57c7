import { lazyPage, TitledPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const FlagsSection = lazyPage(async () => (await import("./flags-section.tsx")).FlagsSection);

export const feature: UiFeature = {
  page: {
    title: "Flags",
    manual: "guides/flags",
    area: "programs",
    feature: "flags",
    order: 30,
    needs: { verb: "list", resource: "flags" },
    routes: [{ path: "flags", render: () => <TitledPage title="Flags" content={<FlagsSection />} /> }],
  },
};
