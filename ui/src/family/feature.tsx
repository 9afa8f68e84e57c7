import { lazyPage } from "../components/pages.tsx";
import { FAMILY_PATH } from "../devices/paths.ts";
import type { UiFeature } from "../features/define-feature.ts";

const FamilyPage = lazyPage(async () => (await import("../devices/access/family-page.tsx")).FamilyPage);

export const feature: UiFeature = {
  page: {
    title: "Family",
    manual: "recipes/family",
    area: "home",
    order: 30,
    needs: { verb: "list", resource: "users" },
    routes: [{ path: FAMILY_PATH, render: () => <FamilyPage /> }],
  },
};
